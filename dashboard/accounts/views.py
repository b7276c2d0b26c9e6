"""Logging in, with a password or with the link that `up` prints."""

from typing import Any

from django.contrib import auth, messages
from django.contrib.auth.decorators import login_not_required
from django.contrib.auth.views import LoginView
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_GET

from dashboard.access import may_read
from dashboard.accounts.forms import LoginForm
from scheduler.services.login_links import redeem_token

INVALID_LINK = "This login link has expired or was already used. Enter your password, or restart Podium for a new link."


class PasswordLoginView(LoginView):
    template_name = "accounts/login.html"
    authentication_form = LoginForm
    redirect_authenticated_user = True

    def get_context_data(self, **kwargs: Any) -> dict[str, Any]:
        return super().get_context_data(**kwargs, may_import=True, can_read_anonymously=may_read(self.request))


login = PasswordLoginView.as_view()


@login_not_required
@never_cache
@require_GET
def login_link(request: HttpRequest) -> HttpResponse:
    user = redeem_token(request.GET.get("token", ""))
    if user is not None:
        auth.login(request, user)
    elif not request.user.is_authenticated:
        messages.error(request, INVALID_LINK)
        return redirect("login")
    return redirect("home")

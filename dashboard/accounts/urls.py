"""URLs of the accounts feature."""

from django.urls import path

from dashboard.accounts import views

urlpatterns = [
    path("login/", views.login, name="login"),
    path("login/link/", views.login_link, name="login-link"),
    path("login/oidc/", views.start_oidc_login, name="oidc-login"),
    path("login/oidc/callback/", views.finish_oidc_login, name="oidc-callback"),
    path("password/", views.change_password, name="password-change"),
    path("tokens/", views.manage_tokens, name="tokens"),
    path("tokens/<int:number>/revoke/", views.revoke_token, name="token-revoke"),
    path("logout/", views.logout, name="logout"),
]

"""URLs of the accounts feature."""

from django.contrib.auth import views as auth
from django.urls import path

from dashboard.accounts import views

urlpatterns = [
    path("login/", views.login, name="login"),
    path("login/link/", views.login_link, name="login-link"),
    path("logout/", auth.LogoutView.as_view(), name="logout"),
]

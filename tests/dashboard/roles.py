"""Users with roles, and clients that act as them through a session or an API token."""

from django.contrib.auth.models import Group, User
from django.test import Client

from scheduler.services.accounts.tokens import create_api_token


def create_user(name, *groups):
    user = User.objects.create_user(name)
    user.groups.set(Group.objects.get_or_create(name=group)[0] for group in groups)
    return user


def log_in(user):
    client = Client(SERVER_NAME="localhost")
    client.force_login(user)
    return client


class ApiClient(Client):
    """Paths are relative to /api/v1."""

    def __init__(self, user):
        self.token = create_api_token(user, "test")[1]
        super().__init__(SERVER_NAME="localhost", headers={"Authorization": f"Bearer {self.token}"})

    def generic(self, method, path, *args, **kwargs):
        return super().generic(method, f"/api/v1{path}", *args, **kwargs)

    def send(self, path, body="", method="post"):
        return getattr(self, method)(path, body, content_type="application/json")

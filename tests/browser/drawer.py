"""Opens, fills and saves the edit drawer in a browser."""

from django.contrib.auth.models import Group, User
from playwright.sync_api import Locator, Page, expect

from scheduler.manifests.demo.production import PRODUCTION_DUMP
from scheduler.services.accounts.roles import create_roles

PRODUCTION = PRODUCTION_DUMP


def create_users() -> None:
    create_roles()
    for role in ("operator", "viewer"):
        User.objects.create_user(role).groups.add(Group.objects.get(name=role))


def find_field(page: Page, name: str) -> Locator:
    return page.locator(f"#edit-drawer [name={name}]").last


def find_save(page: Page) -> Locator:
    return page.get_by_role("button", name="Save", exact=True)


def save_in_drawer(page: Page) -> None:
    find_save(page).click()
    expect(page.locator("#edit-drawer")).to_be_hidden()


def choose_on_board(page: Page, action: str) -> None:
    page.locator("#board-edit > summary").click()
    page.locator("#board-edit").get_by_text(action).click()

"""`podium hand-out` gives each member of a group a private copy, and never replaces one unasked."""

import json
import re
from io import StringIO

import pytest
from django.contrib.auth.models import AnonymousUser, Group, User
from django.core.management import CommandError, call_command
from django.test import Client
from django.urls import reverse

from dashboard.learn.lesson import read_lesson_text
from scheduler.manifests.demo.texts import DEMO_TEXTS
from scheduler.manifests.files.sources import Source
from scheduler.models import Cluster
from scheduler.models.access import Ancestor, Restriction
from scheduler.services import cluster_branch, cluster_create
from scheduler.services.accounts.identities import sync_oidc_user
from scheduler.services.accounts.restrictions import get_visible_cases, get_visible_clusters, restrict_cluster
from scheduler.services.accounts.tokens import create_api_token
from scheduler.services.loading import handouts
from scheduler.services.loading.cases import case_create
from scheduler.services.loading.imports import cluster_import
from scheduler.services.loading.names import free_name
from tests.dashboard.roles import ApiClient, create_user, log_in
from tests.scheduler.builders import a_cluster, a_node

pytestmark = pytest.mark.django_db


@pytest.fixture(autouse=True)
def lab():
    return a_cluster(1, 1, 0, "lab", description="Find the fault")


def hand_out(*arguments, cluster="lab", group="class"):
    output = StringIO()
    call_command("hand_out", cluster, "--group", group, *arguments, stdout=output, stderr=output)
    return re.sub(r"(?m)^note: .*\n", "", output.getvalue())  # see test_copy_values.py


def list_visible(username):
    return list(get_visible_clusters(User.objects.get(username=username)).values_list("name", flat=True))


def read_ids():
    return dict(Cluster.objects.values_list("name", "pk"))


@pytest.mark.slow
def test_one_command_creates_accounts_that_can_use_only_their_own_copies(lab):
    passwords = dict(re.findall(r"(\w+): new account, password (\w+)", hand_out("--add", "ann", "bob")))
    ann, copy = User.objects.get(username="ann"), Cluster.objects.get(name="lab-ann")
    assert Client().login(username="ann", password=passwords["ann"])
    assert (copy.seq, copy.description, copy.parent) == (lab.seq, "Find the fault", None)
    api, statuses = ApiClient(ann), {"lab-ann": 201, "lab-bob": 404, "lab": 404}
    assert {name: api.send(f"/clusters/{name}/branches", {}).status_code for name in statuses} == statuses
    assert list_visible("ann") == ["lab-ann", f"lab-ann-at-{lab.seq}"]
    assert list_visible("bob") == ["lab-bob"]
    kubectl = Client(headers={"Authorization": f"Bearer {create_api_token(ann, 'kubectl', cluster=copy)[1]}"})
    assert [kubectl.get(f"/kube/{name}/live/api/v1/nodes", secure=True).status_code for name in statuses] == [
        200,
        401,
        401,
    ]


@pytest.mark.slow
def test_a_second_run_only_adds_what_is_missing():
    hand_out("--add", "ann", "bob")
    Cluster.objects.get(name="lab-bob").delete()
    before, password = read_ids(), User.objects.get(username="ann").password
    create_user("cy", "class", "operator")
    User.objects.filter(pk=create_user("gone", "class").pk).update(is_active=False)
    assert hand_out("--add", "ann").splitlines() == [
        "ann: kept lab-ann",
        "bob: created lab-bob",
        "cy: created lab-cy",
        "warning: skipped deactivated members: gone",
    ]
    assert before.items() < read_ids().items()
    assert User.objects.get(username="ann").password == password


@pytest.mark.slow
def test_only_the_copies_that_are_named_are_replaced():
    hand_out("--add", "ann", "bob")
    before = read_ids()
    assert hand_out("--replace", "bob") == "ann: kept lab-ann\nbob: replaced lab-bob\n"
    assert [name for name, number in read_ids().items() if number != before[name]] == ["lab-bob"]
    assert hand_out("--replace-all") == "ann: replaced lab-ann\nbob: replaced lab-bob\n"


def test_a_failure_keeps_the_old_copy_and_goes_on_to_the_others(monkeypatch):
    hand_out("--add", "ann")
    before, detach = read_ids(), handouts._detach

    def fail_for_ann(branch, description):
        if branch.name == "lab-ann":
            raise handouts.Refused("No.")
        detach(branch, description)

    monkeypatch.setattr(handouts, "_detach", fail_for_ann)
    with pytest.raises(CommandError, match="1 member"):
        hand_out("--replace-all", "--add", "bob")
    assert read_ids()["lab-ann"] == before["lab-ann"]
    assert list_visible("bob") == ["lab-bob"]


@pytest.mark.slow
def test_every_user_name_gives_a_copy_of_its_own_and_the_same_one_again():
    names = ["Zoë_B", "a.b@example.com", "a-b@example.com", "李", "王", "x" * 149 + "1", "x" * 149 + "2"]
    hand_out("--add", *names)
    copies = [list_visible(name) for name in names]
    assert (copies[0], copies[2]) == (["lab-zoe-b"], ["lab-a-b-example-com"])
    assert len({copy for (copy,) in copies}) == len(names)
    assert hand_out().count(": kept ") == len(names)


def test_a_cluster_that_has_the_name_is_neither_taken_over_nor_replaced():
    other = a_cluster(1, 0, 0, "lab-ann")
    output = hand_out("--add", "ann", "--replace-all")
    assert re.search(r"ann: created lab-ann-\w{6}\nwarning: every operator can change or delete lab-ann\n", output)
    assert read_ids()["lab-ann"] == other.pk
    other.delete()
    assert "kept" in hand_out()


@pytest.mark.slow
def test_a_new_account_of_the_same_name_does_not_get_the_old_copy():
    hand_out("--add", "ann")
    User.objects.get(username="ann").delete()
    hand_out("--add", "ann")
    (copy,) = list_visible("ann")
    assert copy != "lab-ann"


@pytest.mark.slow
def test_a_branch_cannot_take_the_name_of_a_classmates_deleted_copy():
    hand_out("--add", "ann", "bob")
    Cluster.objects.get(name="lab-bob").delete()
    form = {"form": "branch", "name": "lab-bob"}
    answer = log_in(User.objects.get(username="ann")).post(reverse("branch", args=["lab-ann"]), form, follow=True)
    assert "is not available" in answer.content.decode()
    cluster_branch(read_ids()["lab-ann"], name="lab-bob")  # as on the command line
    with pytest.raises(CommandError, match="1 member"):
        hand_out()


def test_a_copy_inherits_no_restriction_but_that_of_a_mirror_to_logged_in_users(lab):
    Ancestor.objects.create(cluster=lab, name="prod", mirrored=True)
    create_user("teacher", "staff")
    for name in ("prod", "lab"):
        restrict_cluster(name, ["staff"])
    hand_out("--add", "ann")
    assert (list_visible("ann"), list_visible("teacher")) == (["lab-ann"], ["lab"])
    restrict_cluster("lab-ann", [])
    assert not get_visible_clusters(AnonymousUser()).exists()


def test_single_sign_on_protects_the_original_first_and_keeps_the_copy_at_the_next_login(settings):
    settings.PODIUM_OIDC_ISSUER = "https://login.example.com"
    settings.PODIUM_OIDC_GROUPS = [("students", "operator"), ("students", "class")]
    claims = {"sub": "1", "preferred_username": "ann", "groups": ["students"]}
    assert "no active members" in hand_out()
    sync_oidc_user(claims)
    assert list_visible("ann") == []
    assert hand_out() == "ann: created lab-ann\n"
    sync_oidc_user(claims)
    assert list_visible("ann") == ["lab-ann"]
    with pytest.raises(CommandError, match="Single sign-on sets the members"):
        hand_out("--add", "bob")
    assert "bob: new account" in hand_out("--add", "bob", group="guests")


def test_an_existing_account_gets_no_role():
    create_user("vic", "viewer")
    assert "vic can only read lab-vic" in hand_out("--add", "vic")


@pytest.mark.parametrize("admitted", ["class", "operator"])
def test_a_restriction_that_admits_the_class_is_not_mistaken_for_protection(admitted):
    create_user("ann", "class")
    restrict_cluster("lab", [admitted])
    with pytest.raises(CommandError, match="could change lab"):
        hand_out()
    assert list(read_ids()) == ["lab"]


@pytest.mark.parametrize(
    ("group", "arguments", "message"),
    [
        ("class", [], 'Group "class" not found'),
        ("class", ["--add", "ann", "bob\r"], "cannot be a user's name"),
        ("class", ["--add", "ann", "Ann"], "differ only in case"),
        ("class", ["--add", "ann", "--replace", "bob"], '"bob" is not an active member'),
        ("", ["--add", "ann"], "cannot be a group's name"),
        ("admin", ["--add", "ann"], "is a role"),
    ],
)
def test_bad_arguments_change_nothing(group, arguments, message):
    with pytest.raises(CommandError, match=message):
        hand_out(*arguments, group=group)
    assert (User.objects.count(), Restriction.objects.count(), Group.objects.count()) == (0, 0, 3)


def test_a_users_own_copy_comes_first(client):
    a_cluster(1, 0, 0, "another")
    hand_out("--add", "ann")
    client.force_login(User.objects.get(username="ann"))
    assert [row["cluster"].name for row in client.get("/").context["rows"]] == ["lab-ann", "another"]


def test_a_copy_does_not_take_the_description_of_an_untouched_demo(lab):
    lab.description = DEMO_TEXTS["lab"].description
    handouts.hand_out_copy(lab, create_user("ann"))
    assert Cluster.objects.get(name="lab-ann").description == "A copy of lab"


@pytest.fixture
def teacher():
    for name in ("ann", "bob"):
        create_user(name, "operator").groups.add(Group.objects.get_or_create(name="class")[0])
    return create_user("teacher", "admin")


def save_lesson(title, teacher, source):
    return case_create(title, "Where?", read_lesson_text("selector"), teacher, source=source)


def list_lessons(user):
    return list(get_visible_cases(user).values_list("slug", flat=True))


def test_the_lessons_of_the_original_open_only_for_its_class(lab, teacher):
    solution = cluster_branch(lab.pk, name="solution")
    save_lesson("before", teacher, lab)
    save_lesson("solved before", teacher, solution)
    hand_out()
    save_lesson("after", teacher, lab)
    save_lesson("solved after", teacher, solution)
    ann = User.objects.get(username="ann")
    assert list_lessons(ann) == ["before", "after"]
    assert "administrators and members of class." in log_in(teacher).get("/learn/after/").text
    assert "restricted cluster" not in log_in(ann).get("/learn/after/").text
    ann.groups.remove(Group.objects.get(name="class"))
    assert [list_lessons(user) for user in (ann, create_user("eve", "operator"), AnonymousUser(), None)] == [[]] * 4


def test_a_hand_out_opens_no_lesson_that_was_restricted(lab, teacher):
    restrict_cluster("lab", ["admin"])
    save_lesson("private", teacher, lab)
    hand_out()
    assert list_lessons(User.objects.get(username="ann")) == []


def test_a_cluster_that_a_student_opens_from_a_lesson_is_private_to_them(lab, teacher):
    hand_out()
    save_lesson("quiz", teacher, lab)
    for name in ("ann", "bob"):
        log_in(User.objects.get(username=name)).post("/learn/quiz/open/")
    assert (list_visible("ann"), list_visible("bob")) == (["case-quiz", "lab-ann"], ["case-quiz-2", "lab-bob"])


CREATIONS = {
    "empty": lambda user: ApiClient(user).send("/clusters", {"name": "mine"}),
    "branch": lambda user: ApiClient(user).send("/clusters/open/branches", {}),
    "lesson": lambda user: log_in(user).post("/learn/selector/open/"),
    "import": lambda user: cluster_import(
        free_name("mine.json"), [Source("a.json", content=json.dumps(a_node("a")).encode())], actor=user.username
    ),
}


@pytest.mark.sweep
@pytest.mark.parametrize("way", CREATIONS)
def test_a_classmate_cannot_delete_what_a_student_creates(teacher, way):
    a_cluster(1, 0, 0, "open")
    hand_out()
    ann, bob = User.objects.filter(username__in=("ann", "bob")).order_by("username")
    before = read_ids()
    CREATIONS[way](ann)
    (name,) = read_ids().keys() - before.keys()
    assert ApiClient(bob).delete(f"/clusters/{name}").status_code == 404
    assert name in list_visible("teacher")
    assert ApiClient(ann).delete(f"/clusters/{name}").status_code == 204
    if way != "empty":  # the next default name is not the one that stays restricted to Ann
        CREATIONS[way](bob)
        assert (len(list_visible("ann")), len(list_visible("bob"))) == (2, 3)


def test_only_the_new_clusters_of_students_become_private(teacher):
    a_cluster(1, 0, 0, "open")
    hand_out()
    teacher.groups.add(Group.objects.get(name="class"))
    restrict_cluster("team", ["class"])
    cluster_create("open", actor="ann", replace=True)
    cluster_create("team", actor="ann")
    cluster_create("teachers", actor="teacher")
    cluster_create("eves", actor=create_user("eve", "operator").username)
    assert list_visible("bob") == ["eves", "lab-bob", "open", "teachers", "team"]


def test_a_student_cannot_hide_the_branches_of_a_deleted_cluster(teacher):
    hand_out()
    cluster_branch(cluster_create("old").pk, name="heir")
    Cluster.objects.get(name="old").delete()
    with pytest.raises(handouts.Refused, match="not available"):
        cluster_create("old", actor="ann")
    assert list_visible("bob") == ["heir", "lab-bob"]


def test_a_students_names_do_not_capture_a_later_exercise(teacher):
    hand_out()
    own = cluster_create("exam-ann", actor="ann")
    cluster_create("exam", actor="ann").delete()
    cluster_create("exam")
    with pytest.raises(CommandError, match="could change exam"):
        hand_out(cluster="exam")
    restrict_cluster("exam", ["admin"])
    assert re.search(r"ann: created exam-ann-\w{6}\n", hand_out("--replace-all", cluster="exam"))
    assert read_ids()["exam-ann"] == own.pk


def test_a_renamed_student_keeps_their_copies():
    ann = User.objects.filter(pk=create_user("ann", "operator").pk)
    hand_out("--add", "ann")
    ann.update(username="bea")
    assert hand_out() == "bea: kept lab-ann\n"
    a_cluster(1, 0, 0, "exam")
    name = hand_out(cluster="exam").split()[-1]
    ann.update(username="cat")
    assert hand_out(cluster="exam") == f"cat: kept {name}\n"
    assert hand_out("--replace", "cat") == "cat: replaced lab-ann\n"

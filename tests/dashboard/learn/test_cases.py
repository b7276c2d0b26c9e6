"""Cases that people make: of a moment of a cluster, of a file; always with the answer that the scheduler gives."""

import json

import msgspec
import pytest
import yaml
from django.contrib.auth.models import Group, Permission
from django.test import Client

from dashboard.learn.bounds import SIZE_LIMITS
from dashboard.learn.extract import extract_cluster
from dashboard.learn.lesson import load_library, read_lesson_text
from dashboard.learn.lookup import find_lesson
from dashboard.learn.masking import mask_case
from dashboard.learn.old_lessons import read_case_text
from dashboard.learn.page import load_outcome
from dashboard.learn.play import simulate_lesson
from dashboard.learn.reading import MAX_BYTES, CaseError, read_and_verify_case
from dashboard.learn.saving import LessonSpec, write_lesson
from scheduler import services, store
from scheduler.engine.settings import Settings
from scheduler.models import Case, Cluster
from scheduler.models.access import Restriction
from scheduler.services.accounts.restrictions import restrict_cluster
from scheduler.services.loading.imports import autoscaled_create
from tests.dashboard.roles import create_user, log_in
from tests.scheduler.builders import a_cluster, a_node, a_pod

HEAD = """apiVersion: podium.dev/v1
kind: Lesson
title: Mine
theme: resources
level: 1
minutes: 2
question: Where does `default/web` go?
ask: where
pod: default/web
answer: n1
explanation: It fits.
"""
NODE = """---
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: '4', memory: 8Gi, pods: '110'}}
"""
POD = """---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: default}
spec: {containers: [{name: main, image: app, resources: {requests: {cpu: '1'}}}]}
"""
GOOD = HEAD + NODE + POD
FLEET = NODE.replace("v1\nkind: Node", "example.com/v1\nkind: Fleet")
SLIP = "{apiVersion: v1, kind: Pod, metadata: {name: late}, spec: {tolerationss: []}}"
STEP = f"{{at: 1s, object: {SLIP}}}"
TASK = f"{{say: More, answer: n1, because: So it is., change: [{SLIP}]}}"


@pytest.fixture
def cluster(db):
    """`big` fits nowhere and comes first; `web-0` was placed at the end of the log."""
    cluster = a_cluster(nodes=3, pods=2, bound=2, name="demo", more=[a_pod("big", cpu="99", priority=5)])
    services.cycle_step(cluster.pk)
    services.cycle_step(cluster.pk)
    cluster.refresh_from_db()
    return cluster


@pytest.fixture
def teacher(django_user_model):
    return django_user_model.objects.create_superuser("teacher")


@pytest.fixture
def school(client, teacher):
    client.force_login(teacher)
    return client


def before_any_attempt(cluster):
    return cluster.events.filter(kind="CycleStarted").earliest("seq").seq - 1


def wish(**more):
    return {"ask": "where", "pod": "default/big", "nodes": "3"} | more


@pytest.mark.sweep
@pytest.mark.parametrize("slug", load_library())
def test_the_library_passes_its_own_reading(slug):
    assert read_and_verify_case(f"{slug}.yaml", read_lesson_text(slug)).objects == load_library()[slug].objects


@pytest.mark.parametrize(
    ("text", "line", "words"),
    [
        ("", 0, "no objects found"),
        ("apiVersion: v1\nkind: List\nitems: []\n", 0, "is empty"),
        ("a: [", 2, "malformed YAML"),
        (NODE, 2, "the first document is not a lesson"),
        (GOOD.replace("title: Mine", "titel: Mine"), 1, "titel"),
        (GOOD.replace("title: Mine", "title: ''"), 3, "expected 1 to 100"),
        (GOOD.replace("theme: resources", "theme: magic"), 4, "theme: Invalid enum value 'magic'"),
        (GOOD.replace("answer: n1", "answer: Pending"), 10, "says Pending, but the simulation result is n1"),
        (GOOD.replace("pod: default/web", "pod: default/nobody"), 9, "a Pending pod in this lesson"),
        (GOOD.replace("cpu: '1'", "cpu: lots"), 21, "quantities must match"),
        (GOOD.replace("spec: {c", "spec: {nodeSelectr: {}, c"), 21, '"spec.nodeSelectr", did you mean nodeSelector?'),
        (
            GOOD.replace("explanation:", f"scenario: [{STEP}]\nexplanation:"),
            11,
            "scenario[0].object: strict decoding er",
        ),
        (
            GOOD.replace("explanation:", f"tasks: [{TASK}]\nexplanation:"),
            11,
            "tasks[0].change[0]: strict decoding error",
        ),
        (GOOD.replace("kind: Node", "kind: [Node]"), 13, "not a Kubernetes object"),
        (HEAD + POD, 1, "needs at least one node"),
        (GOOD.replace("explanation:", "choices: [n1, n1]\nexplanation:"), 11, "duplicate value n1"),
        (GOOD.replace("explanation:", "choices: [n2, n3]\nexplanation:"), 11, "the correct answer, n1"),
        (GOOD.replace("explanation:", "seed: 1\nsettings: {cycle: 1}\nexplanation:"), 12, "settings: Object contains"),
        (GOOD.replace("explanation:", "configuration: {kind: Pod}\nexplanation:"), 11, "configuration:"),
        (GOOD + FLEET + "spec: {x: {replicas: 100000}}\n", 1, "limit for a lesson is 200"),
        (GOOD + FLEET + f"spec: {{x: {[{'replicas': 200}] * 11}}}\n", 1, "limit for a lesson is 2,000"),
        (GOOD + "".join(NODE.replace("n1", f"m{one}") for one in range(SIZE_LIMITS["nodes"])), 1, "too many nodes: 41"),
        (GOOD + "#" * MAX_BYTES, 0, "too large"),
    ],
)
def test_a_fault_is_told_by_its_line(text, line, words):
    with pytest.raises(CaseError) as caught:
        read_and_verify_case("case.yaml", text)
    first = caught.value.faults[0]
    assert (first.line, words in first.message) == (line, True), str(caught.value)


def test_a_case_that_was_stored_with_an_unknown_field_can_still_be_read(teacher):
    text = GOOD.replace("spec: {c", "spec: {nodeSelectr: {}, c")
    Case.objects.create(slug="mine", title="Mine", question="?", text=text, user=teacher)
    assert find_lesson("mine").lesson.head.title == "Mine"


def test_a_play_that_goes_on_for_too_long_is_refused(monkeypatch):
    monkeypatch.setattr("dashboard.learn.play.MAX_TIMERS", 2)
    step = "{at: %s, action: cordon, object: {apiVersion: v1, kind: Node, metadata: {name: n1}}}"
    steps = ", ".join(step % f"{minute}m" for minute in range(1, 5))
    with pytest.raises(CaseError, match="exceeds the time or pod limit"):
        read_and_verify_case("case.yaml", GOOD.replace("explanation:", f"scenario: [{steps}]\nexplanation:"))


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("ask", "answer"), [("where", "Pending"), ("lane", "Unschedulable"), ("victim", "nobody"), ("next", "default/big")]
)
def test_a_moment_becomes_a_case_with_the_answer_of_the_simulation(cluster, school, ask, answer):
    saved = school.post(f"/c/demo/case/?at={before_any_attempt(cluster)}", wish(ask=ask))
    case = Case.objects.get()
    assert saved.headers["Location"] == case.get_absolute_url()
    lesson = find_lesson(case.slug).lesson
    assert (lesson.head.answer, load_outcome(lesson).answer) == (answer, answer)
    page = school.get(case.get_absolute_url(), {"guess": answer}).content.decode()
    assert 'data-right="yes"' in page
    assert ">Edit<" in page


def test_the_present_has_other_pods_than_the_past(cluster, school):
    assert b"default/web-0" not in school.get("/c/demo/case/").content
    assert b"default/web-0" in school.get(f"/c/demo/case/?at={before_any_attempt(cluster)}").content
    school.post("/c/demo/case/", wish())
    lesson = find_lesson(Case.objects.get().slug).lesson
    web = next(one for one in lesson.objects if one["metadata"]["name"] == "web-0")
    assert web["spec"]["nodeName"]


def test_words_and_choices_are_ones_own_and_must_hold_the_answer(cluster, school):
    words = {"title": "Too big", "question": "Where?", "explanation": "Look at cpu.", "choices": "node-0\nnode-1"}
    refused = school.post("/c/demo/case/", wish(**words))
    assert refused.status_code == 400
    assert "must include the correct answer, Pending" in refused.content.decode()
    assert "Look at cpu." in refused.content.decode()
    school.post("/c/demo/case/", wish(**words | {"choices": "node-0\nPending"}))
    head = find_lesson("too-big").lesson.head
    assert (head.question, head.choices, head.paragraphs) == ("Where?", ["node-0", "Pending"], ["Look at cpu."])


def test_of_a_large_cluster_the_nodes_that_matter_most_are_taken(db, school):
    many = [a_node(f"full-{number}", cpu="1") for number in range(60)]
    a_cluster(nodes=2, pods=1, bound=2, name="demo", more=many)
    assert b"At most 40" in school.get("/c/demo/case/").content
    assert school.post("/c/demo/case/", wish(pod="default/web-0", nodes="41")).status_code == 400
    school.post("/c/demo/case/", wish(pod="default/web-0", nodes="4"))
    lesson = find_lesson(Case.objects.get().slug).lesson
    nodes = [one["metadata"]["name"] for one in lesson.objects if one["kind"] == "Node"]
    assert len(nodes) == 4
    assert {"node-0", "node-1"} & set(nodes)
    assert load_outcome(lesson).answer in nodes


def test_by_default_a_lesson_has_as_many_nodes_as_fit_and_only_what_concerns_them(db, school, monkeypatch):
    def service(name, app):
        spec = {"selector": {"app": app}, "ports": [{"port": 80}]}
        return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}

    big = a_pod("big", cpu="99")
    big["metadata"]["labels"] = {"app": "big"}
    a_cluster(nodes=6, pods=0, bound=0, name="demo", more=[big, service("own", "big"), service("other", "db")])
    monkeypatch.setitem(SIZE_LIMITS, "objects", 5)
    assert school.post("/c/demo/case/", wish(nodes="")).status_code == 302
    lesson = find_lesson(Case.objects.get().slug).lesson
    assert len(lesson.node_names) == 3
    assert [one["metadata"]["name"] for one in lesson.objects if one["kind"] == "Service"] == ["own"]


@pytest.mark.slow
def test_a_lesson_waits_for_the_node_that_an_autoscaler_launches(db, school):
    autoscaled_create()
    pod = school.get("/c/autoscaled/case/").context["of"].waiting[1]
    saved = school.post("/c/autoscaled/case/", wish(pod=pod, nodes=""), follow=True)
    assert "answer is a new node." in saved.text
    assert 'data-right="yes"' in school.get(saved.request["PATH_INFO"], {"guess": "a new node"}).text


@pytest.mark.slow
def test_a_lesson_saved_before_launched_nodes_were_awaited_gets_the_true_answer(db, school):
    autoscaled_create()
    pod = school.get("/c/autoscaled/case/").context["of"].waiting[1]
    school.post("/c/autoscaled/case/", wish(pod=pod, nodes=""))
    case = Case.objects.get()
    head, *objects = yaml.safe_load_all(case.text)
    head |= {"answer": "Pending", "choices": ["Pending", "elsewhere"], "explanation": "No node has room."}
    case.text, case.has_grace_periods = yaml.safe_dump_all([head, *objects]), False
    case.save()
    page = school.get(case.get_absolute_url(), {"guess": "a new node"})
    assert page.context["right"]
    assert page.context["head"].explanation.endswith("is a new node. Until then it is Pending: No node has room.")
    download = school.get(f"/learn/{case.slug}.yaml").text
    assert read_and_verify_case("case.yaml", download, strict=False).choices == ["Pending", "elsewhere", "a new node"]


def test_the_form_saves_the_moment_that_it_showed(db, school):
    cluster = a_cluster(nodes=1, pods=1, bound=0, name="demo")
    assert f'action="?at={cluster.seq}"' in school.get("/c/demo/case/").text
    services.cycle_step(cluster.pk)
    assert school.post(f"/c/demo/case/?at={cluster.seq}", wish(pod="default/web-0", nodes="")).status_code == 302


def test_a_lesson_of_a_restricted_cluster_says_who_can_open_it(cluster, school):
    assert "restricted cluster" not in school.post("/c/demo/case/", wish(), follow=True).text
    restrict_cluster("demo", ["operator"])
    assert "administrators and members of operator." in school.get(Case.objects.get().get_absolute_url()).text


def test_a_lesson_opens_under_a_name_that_the_user_may_see(db, client, django_user_model):
    student = django_user_model.objects.create_user("student")
    student.groups.add(Group.objects.get(name="operator"))
    client.force_login(student)
    restrict_cluster("case-fragments", ["admin"])
    assert client.post("/learn/fragments/open/").url == "/c/case-fragments-2/"


def test_the_role_admin_sees_whose_a_lesson_is_and_can_delete_it(client, teacher, django_user_model):
    Case.objects.create(slug="mine", title="Mine", question="?", text=GOOD, user=teacher)
    head = django_user_model.objects.create_user("head")
    head.groups.add(Group.objects.get(name="admin"))
    for user, heading in ((teacher, "Your lessons"), (head, "Lessons by other users")):
        client.force_login(user)
        assert [title for title, cases in client.get("/learn/").context["shelves"] if cases] == [heading]
    client.post("/learn/mine/delete/")
    assert not Case.objects.exists()


def test_an_edit_survives_a_change_and_the_deletion_of_its_lesson(db, school):
    school.post("/learn/new/", {"text": GOOD})
    fields = {"seen": school.get("/learn/mine/edit/").context["seen"], "text": GOOD.replace("Mine", "Slower")}
    school.post("/learn/mine/edit/", {"text": GOOD.replace("Mine", "Faster")})
    changed = school.post("/learn/mine/edit/", fields)
    assert ("was changed since" in changed.text, Case.objects.get().title) == (True, "Faster")
    school.post("/learn/mine/edit/", fields | {"seen": changed.context["seen"]})
    assert Case.objects.get().title == "Slower"
    school.post("/learn/mine/delete/")
    deleted = school.post("/learn/mine/edit/", fields).text
    assert all(words in deleted for words in ("was deleted since", "title: Slower", 'action="/learn/new/"'))


def test_a_pasted_lesson_is_downloaded_without_its_markdown(db, school):
    school.post("/learn/new/", {"text": f"Try this:\n\n```yaml\n{GOOD}```\nThanks!"})
    assert school.get("/learn/mine.yaml").text == GOOD


def test_nothing_waits_nothing_to_ask(db, school):
    a_cluster(nodes=1, pods=0, bound=1, name="demo")
    assert b"No Pending pods" in school.get("/c/demo/case/").content
    assert school.post("/c/demo/case/", wish()).status_code == 200
    assert not Case.objects.exists()


def test_a_file_is_added_changed_taken_along_and_deleted(db, school):
    assert school.post("/learn/new/", {"text": GOOD}).headers["Location"] == "/learn/mine/"
    assert b"Mine" in school.get("/learn/").content
    assert school.get("/learn/mine.yaml").content.decode() == GOOD
    wrong = school.post("/learn/mine/edit/", {"text": GOOD.replace("answer: n1", "answer: Pending")})
    assert wrong.status_code == 400
    assert "<mark>answer: Pending</mark>" in wrong.content.decode()
    school.post("/learn/mine/edit/", {"text": GOOD.replace("Mine", "Yours")})
    assert find_lesson("mine").lesson.head.title == "Yours"
    school.post("/learn/new/", {"text": GOOD})
    school.post("/learn/new/", {"text": GOOD.replace("Mine", "New")})
    assert set(Case.objects.values_list("slug", flat=True)) == {"mine", "mine-2", "new-2"}
    school.post("/learn/mine/delete/")
    assert school.get("/learn/mine/").status_code == 404
    assert school.get("/learn/fragments.yaml").content.decode() == read_lesson_text("fragments")


@pytest.mark.slow
def test_only_who_may_add_clusters_makes_cases_and_only_ones_own_are_changed(
    client, cluster, teacher, django_user_model
):
    Case.objects.create(slug="mine", title="Mine", question="?", text=GOOD, user=teacher)
    for path in ("/learn/new/", "/learn/mine/edit/", "/learn/mine/delete/", "/c/demo/case/"):
        assert client.post(path, {"text": GOOD}).headers["Location"].startswith("/login/")
    client.force_login(django_user_model.objects.create_user("reader"))
    for path in ("/learn/new/", "/learn/mine/edit/", "/learn/mine/delete/", "/c/demo/case/"):
        assert client.post(path, {"text": GOOD}).status_code == 403
    other = django_user_model.objects.create_user("other")
    other.user_permissions.add(Permission.objects.get(codename="add_cluster"))
    client.force_login(other)
    assert client.get("/learn/new/").status_code == 200
    assert client.post("/learn/mine/edit/", {"text": GOOD}).status_code == 403
    assert client.post("/learn/mine/delete/").status_code == 403
    assert "Edit</span>" not in client.get("/learn/mine/").content.decode()
    assert Case.objects.get().text == GOOD


def test_what_can_no_longer_be_read_says_so(db, school):
    Case.objects.create(slug="old", title="Old", question="?", text=GOOD.replace("ask: where", "ask: whither"))
    answer = school.get("/learn/old/")
    assert answer.status_code == 404
    assert "is no longer valid" in answer.content.decode()
    assert school.get("/learn/old/edit/").status_code == 200


def test_presented_it_has_no_menus_and_needs_no_guess(db):
    client = Client(SERVER_NAME="localhost")
    page = client.get("/learn/fragments/?present&stage=2").content.decode()
    assert "frame-present" in page
    assert 'class="topbar"' not in page
    assert "Answer" in page
    assert "incorrect" not in page
    assert "You answered" in client.get("/learn/fragments/?present&guess=node-a").content.decode()


@pytest.mark.parametrize(
    "text",
    [
        f"```yaml\n{GOOD}```\n",
        f"$ cat mine.yaml\n{GOOD}",
        f"Try this:\n\n~~~\n{HEAD}~~~\nwith these objects\n\n```yaml\n{NODE}{POD}```\nThanks!",
        GOOD.replace("It fits.", '"It fits:\n$ kubectl get pods\nshows it."'),
    ],
    ids=["fence", "prompt", "two blocks", "quoted prompt"],
)
def test_a_lesson_may_be_pasted_from_markdown_or_a_terminal(text):
    assert read_and_verify_case("case.yaml", text).objects == read_and_verify_case("case.yaml", GOOD).objects
    assert "hunter2" not in mask_case(text.replace("image: app,", "image: app, env: [{name: KEY, value: hunter2}],"))
    for right, wrong in (("answer: n1", "answer: n2"), ("spec: {containers", "spec: {container")):
        with pytest.raises(CaseError) as raised:
            read_and_verify_case("case.yaml", text.replace(right, wrong))
        assert text[: text.index(right)].count("\n") + 1 in [fault.line for fault in raised.value.faults]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("text", "keeps_comments"),
    [
        (f"# Mine\n{GOOD}", True),
        (f"# Mine\n{HEAD}settings: {{controllers: true}}\n{NODE}{POD}", True),
        (f"# Mine\n{HEAD}settings:\n    controllers: true\n{NODE}{POD}", True),
        (f"```yaml\n# Mine\n{HEAD}settings: {{}}\n{NODE}{POD}```\n", True),
        (f"{HEAD}settings:\r\n  cycle_us: 5\r\n{NODE}{POD}", False),
        (json.dumps(yaml.safe_load(HEAD)) + f"\n{NODE}{POD}", False),
    ],
)
def test_a_lesson_of_an_earlier_release_keeps_its_settings(school, text, keeps_comments):
    others = {"asked": f"{HEAD}settings: {{grace_periods: true}}\n{NODE}{POD}", "broken": "{"}
    for slug, stored in {"old": text, **others}.items():
        Case.objects.create(slug=slug, text=stored)
    before = read_and_verify_case("old", text).head.settings
    assert {case.slug: read_case_text(case) for case in Case.objects.exclude(slug="old")} == others
    assert ("# Mine" in read_case_text(Case.objects.get(slug="old"))) == keeps_comments
    lesson = find_lesson("old").lesson
    assert lesson.head.settings == before | {"grace_periods": None}
    assert not simulate_lesson(lesson).simulation.settings.has_node_lifecycle
    school.post("/learn/old/open/")
    assert store.state_at(Cluster.objects.get().pk).settings.grace_periods is False
    assert school.post("/learn/old/edit/", {"text": GOOD}).status_code == 302
    assert simulate_lesson(find_lesson("old").lesson).simulation.has_grace_periods


@pytest.mark.sweep
@pytest.mark.parametrize("grace_periods", [True, False, msgspec.UNSET])
def test_a_lesson_has_the_grace_periods_of_its_cluster(cluster, grace_periods):
    """They are unset in a cluster of an earlier release."""
    services.write(cluster.pk, lambda state: state.change_settings(Settings(grace_periods=grace_periods)))
    cluster.refresh_from_db()
    text = write_lesson(extract_cluster(cluster, cluster.seq), LessonSpec("where", "default/big"))
    played = simulate_lesson(read_and_verify_case("new", text)).simulation.settings
    assert played.grace_periods is (None if grace_periods is msgspec.UNSET else grace_periods)


def list_accepted(client, slug):
    choices = client.get(f"/learn/{slug}/").context["lesson"].choices
    return [one for one in choices if client.get(f"/learn/{slug}/", {"guess": one}).context["right"]]


def test_every_node_that_ties_is_correct(db, school):
    a_cluster(0, 0, 0, "demo", more=[a_node("a"), a_node("b"), a_node("small", cpu="2"), a_pod("web", cpu="1")])
    page = school.post("/c/demo/case/", wish(pod="default/web", nodes=""), follow=True)
    assert list_accepted(school, page.context["lesson"].slug) == ["a", "b"]
    assert "which ties with" in school.get(Case.objects.get().get_absolute_url(), {"guess": "a"}).text


@pytest.mark.sweep
@pytest.mark.parametrize(("ask", "accepted"), [("where", ["a", "b"]), ("victim", ["default/on-a", "default/on-b"])])
def test_every_preemption_that_ties_is_correct(db, school, ask, accepted):
    victims = [a_pod(f"on-{name}", cpu="2", nodeName=name, priority=int(name == "c")) for name in "abc"]
    for victim in victims:
        victim["status"] = {"phase": "Running", "startTime": "2020-01-01T00:00:00Z"}
    nodes = [a_node(name, cpu="2") for name in "abc"]
    a_cluster(0, 0, 0, "demo", more=[*nodes, *victims, a_pod("web", cpu="2", priority=5)])
    school.post("/c/demo/case/", wish(ask=ask, pod="default/web", nodes=""))
    assert sorted(list_accepted(school, Case.objects.get().slug)) == accepted


def test_a_question_that_gives_the_draws_has_one_answer():
    assert load_outcome(load_library()["prioritize-nodes"]).ties == []


@pytest.mark.parametrize("reader", ["demos", "loopback"])
def test_a_link_leads_through_the_login_whether_or_not_the_lesson_exists(cluster, school, settings, reader):
    settings.PODIUM_ANONYMOUS_READ = reader
    school.post("/c/demo/case/", wish())
    restrict_cluster("demo", ["operator"])
    guest = Client(SERVER_NAME="localhost")
    for slug in (Case.objects.get().slug, "missing"):
        for path in (f"/learn/{slug}/", f"/learn/{slug}.yaml"):
            assert guest.get(path).url == f"/login/?next={path}"
        assert guest.get(f"/learn/{slug}/node-rows.json").status_code == 403


def test_a_restriction_without_groups_names_no_members(cluster, school):
    Restriction.objects.create(cluster_name="demo")
    assert "opens only for administrators. " in school.post("/c/demo/case/", wish(), follow=True).text


@pytest.mark.parametrize(("role", "is_offered"), [("viewer", False), ("operator", True)])
def test_only_those_who_may_save_a_lesson_are_offered_to(cluster, role, is_offered):
    page = log_in(create_user("vera", role)).get("/c/demo/export/").text
    assert ("Save as lesson" in page, "data-may-import" in page) == (is_offered, is_offered)

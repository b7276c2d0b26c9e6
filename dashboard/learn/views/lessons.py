"""Views that list lessons, show a lesson with its result, and create a cluster from a lesson."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import groupby
from typing import Any

import msgspec
import yaml
from django.contrib import messages
from django.contrib.auth.models import User
from django.core.exceptions import PermissionDenied
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.urls import reverse
from django.views.decorators.http import require_POST, require_safe

from dashboard.common.colours import OwnerStyles
from dashboard.common.views import PageNotFound, json_response, show
from dashboard.cycles.presenters.explain import NoSuchCell, explain_cell, explain_node
from dashboard.cycles.presenters.today import recompute_today
from dashboard.cycles.rows.cycle import build_cycle_rows
from dashboard.cycles.rows.nodes import RowQuery
from dashboard.cycles.rows.views import read_row_query
from dashboard.cycles.schemas import RowsView
from dashboard.learn.journey import load_journey
from dashboard.learn.lesson import THEMES, Lesson, load_library
from dashboard.learn.lookup import CaseError, Found, LessonNotFound, find_lesson, find_neighbours, search_lessons
from dashboard.learn.page import explain_score, load_outcome
from dashboard.learn.picture import build_initial_state
from dashboard.learn.reconcile import load_reconcile
from scheduler.engine.cycle.phases import PHASES
from scheduler.engine.settings import Settings
from scheduler.manifests.scenarios.scenario import read_scenario
from scheduler.manifests.sensitive import mask_values
from scheduler.models import Cluster
from scheduler.selectors.attempts import Attempt
from scheduler.services.accounts.access import may_create
from scheduler.services.accounts.restrictions import (
    Reader,
    get_visible_cases,
    inherit_restrictions,
    may_use_name,
    meets_case_restrictions,
)
from scheduler.services.accounts.students import is_student
from scheduler.services.loading.cases import list_case_restrictions, may_change_case
from scheduler.services.loading.handouts import is_name_unused, restrict_to_student
from scheduler.services.resources.clusters import cluster_create
from scheduler.services.running.scenarios import scenario_load
from scheduler.services.writing.edit_marks import mark_snapshot

STAGES = ("filter", "score", "pick", "answer")
IN_PROCESS = "Lessons are scored in process."
_MAX_MATCHES, _MAX_QUERY_LENGTH = 4, 200


@require_safe
def learn(request: HttpRequest) -> HttpResponse:
    """List the built-in lessons by theme, and the lessons that users saved."""
    lessons = sorted(load_library().values(), key=lambda one: (THEMES.index(one.head.theme), one.number))
    themes = [(theme, list(some)) for theme, some in groupby(lessons, key=lambda one: one.head.theme)]
    saved = get_visible_cases(request.user).defer("text").select_related("user")
    own = [case for case in saved if case.user_id and case.user_id == request.user.pk]
    others = [case for case in saved if case not in own]
    return show(
        request,
        "learn/list.html",
        "learn",
        themes=themes,
        total=len(lessons),
        shelves=[("Your lessons", own), ("Lessons by other users", others)],
        may_create=may_create(request.user),
    )


@require_safe
def find_lessons(request: HttpRequest) -> HttpResponse:
    """Search for `?q=`. Return the best matches as `{"lessons": [{"name", "note", "url"}]}`."""
    text = request.GET.get("q", "").strip()[:_MAX_QUERY_LENGTH]
    matches = search_lessons(text, request.user)[:_MAX_MATCHES] if text else []
    links = [{"name": title, "note": "", "url": reverse("lesson", args=(slug,))} for slug, title in matches]
    return json_response({"lessons": links})


@require_safe
def lesson_page(request: HttpRequest, slug: str) -> HttpResponse:
    """Show a lesson, and its result once the user has submitted an answer in `?guess=`.

    `?stage=` selects the initial stage, and `?cell=NODE:PLUGIN` explains one score. `?present` starts presentation
    mode, which shows the stages one at a time and needs no answer.
    """
    lesson, case = get_lesson_or_404(slug, request.user)
    guess = request.GET.get("guess", "")
    guess = guess if guess in lesson.choices else ""
    tiles, waiting, others = build_initial_state(lesson)
    before, after = find_neighbours(slug, request.user)
    context: dict[str, Any] = {
        "lesson": lesson,
        "head": lesson.head,
        "tiles": tiles,
        "waiting": waiting,
        "guess": guess,
    }
    context |= {"others": [_present_manifest(other) for other in others], "before": before, "after": after, "own": case}
    context |= {"present": "present" in request.GET, "may_create": may_create(request.user)}
    context["may_change"] = case is not None and may_change_case(request.user, case)
    context["restrictions"] = (
        list_case_restrictions(case) if case and meets_case_restrictions(request.user, case) else {}
    )
    if guess or context["present"]:
        context |= _build_result_context(request, lesson, guess)
    context |= _build_picture(lesson, is_revealed="played" in context)
    if context.get("last"):
        context["stage_rows"] = _build_stage_rows(context["last"].made)
    return show(request, "learn/lesson.html", "learn", **context)


def _build_picture(lesson: Lesson, *, is_revealed: bool) -> dict[str, Any]:
    """Return the context for the lesson's picture, which replaces the stages. Before the answer it shows the start."""
    if lesson.head.picture == "queues" and (frames := load_journey(lesson)):
        return {"journey": frames[: None if is_revealed else 1], "last": None}
    if lesson.head.picture == "map-reduce" and (last := load_outcome(lesson).decisive):
        view = _build_rows(last.made, "Bind" if is_revealed else "Map")
        if "scores" in view:
            return {"map_reduce": view, "last": None}
    if lesson.head.picture == "reconcile" and is_revealed:
        return {"reconcile": load_reconcile(lesson)}
    return {}


def _build_stage_rows(attempt: Attempt) -> dict[str, RowsView]:
    """Return the rows of each stage that has something to add."""
    stages = {"filter": _build_rows(attempt, "Filter")}
    if attempt.scores is not None:
        stages["score"] = _build_rows(attempt, "Sum")
    elif attempt.record.decision and attempt.record.decision.victims:
        stages["pick"] = _build_rows(attempt, "Bind")
    return stages


def _build_rows(attempt: Attempt, phase: str, query: RowQuery | None = None) -> RowsView:
    shown = replace(attempt, reached=min(attempt.reached, PHASES.index(phase)))
    return build_cycle_rows(shown, OwnerStyles(), query, IN_PROCESS)


@require_safe
def get_rows(request: HttpRequest, slug: str) -> HttpResponse:
    """Return a lesson's rows as JSON after the phase `?upto=`. `?version=today` asks for the default version."""
    attempt = get_attempt_or_404(request, slug)
    if request.GET.get("version") == "today":
        attempt = recompute_today(attempt)
    phase = request.GET.get("upto", "Bind")
    if phase not in PHASES:
        raise Http404(f"`upto` must be one of {', '.join(PHASES)}.")
    return json_response(_build_rows(attempt, phase, read_row_query(request)))


@require_safe
def explain_json(request: HttpRequest, slug: str) -> HttpResponse:
    """Explain the score that `?algorithm=` gave to `?node=`, or else its filters. `?version=` is as in `get_rows`."""
    attempt = get_attempt_or_404(request, slug)
    if request.GET.get("version") == "today":
        attempt = recompute_today(attempt)
    try:
        if "algorithm" not in request.GET:
            return json_response(explain_node(attempt, request.GET.get("node", "")))
        return json_response(explain_cell(attempt, request.GET.get("node", ""), request.GET.get("algorithm", "")))
    except NoSuchCell as error:
        raise Http404(str(error)) from None


def get_attempt_or_404(request: HttpRequest, slug: str) -> Attempt:
    last = load_outcome(get_lesson_or_404(slug, request.user).lesson).decisive
    if last is None:
        raise Http404("This lesson has no scheduling attempt to show.")
    return last.made


def _build_result_context(request: HttpRequest, lesson: Lesson, guess: str) -> dict[str, Any]:
    """Return the template context for a lesson's result, with the score explanation that `?cell=` requests."""
    played = load_outcome(lesson)
    last = played.decisive
    tasks = [(task, load_outcome(lesson, number)) for number, task in enumerate(lesson.head.tasks)]
    context = {"right": played.accepts(guess), "played": played, "tasks": tasks, "last": last, "stages": STAGES}
    node, _, plugin = request.GET.get("cell", "").partition(":")
    if last is not None and node:
        try:
            context["cell"] = explain_score(last, node, plugin)
        except NoSuchCell as error:
            raise Http404(str(error)) from None
    return context


@require_POST
def lesson_open(request: HttpRequest, slug: str) -> HttpResponse:
    """Create a cluster from a lesson and redirect to its board."""
    lesson, case = get_lesson_or_404(slug, request.user)
    if not may_create(request.user):
        raise PermissionDenied("You do not have permission to add clusters.")
    head = lesson.head
    settings = msgspec.convert(head.settings, Settings)
    if settings.grace_periods is None:  # the lesson plays without the node lifecycle, but its cluster can be edited
        settings = msgspec.structs.replace(settings, grace_periods=False)
    assert isinstance(request.user, User)
    is_locked_out = case is not None and not meets_case_restrictions(request.user, case)
    is_private = is_locked_out or is_student(request.user)

    def restrict_access(created: Cluster, _: object) -> None:
        assert isinstance(request.user, User)
        if case and is_locked_out:
            restrict_to_student(created, case, request.user)
        elif case:
            inherit_restrictions(created, case)

    cluster = cluster_create(
        next(name for name in _iterate_free_names(slug, request.user) if not is_private or is_name_unused(name)),
        lesson.objects,
        seed=head.seed,
        configuration=head.configuration or None,
        settings=settings,
        description=f"Lesson: {head.title}",
        actor=request.user.get_username(),
        before_commit=restrict_access,
    )
    if head.scenario:
        steps = read_scenario(slug, msgspec.json.encode(head.scenario).decode(), strict=False)
        scenario_load(cluster.pk, steps, actor=request.user.get_username())
        cluster.refresh_from_db()
        mark_snapshot(cluster)
    message = f"Created cluster {cluster.name} from the lesson “{head.title}”. Step through it to see the result."
    messages.success(request, message)
    return redirect("board", cluster.name)


def _present_manifest(one: dict[str, Any]) -> dict[str, str]:
    return {
        "kind": one["kind"],
        "name": one["metadata"]["name"],
        "text": yaml.safe_dump(mask_values(one), sort_keys=False),
    }


def get_lesson_or_404(slug: str, user: Reader = None) -> Found:
    try:
        one = find_lesson(slug, user)
    except CaseError as error:
        change = (reverse("case-edit", args=[slug]), "Edit lesson")
        raise PageNotFound(f"This lesson is no longer valid. {error.faults[0].message}", change) from None
    if one is None:
        raise LessonNotFound(slug)
    return one


def _iterate_free_names(slug: str, user: Reader) -> Iterator[str]:
    """Yield unused cluster names for a lesson that are open to the user: `case-taint`, `case-taint-2` and so on."""
    taken = set(Cluster.objects.filter(name__startswith=f"case-{slug}").values_list("name", flat=True))
    names = (f"case-{slug}" if number == 1 else f"case-{slug}-{number}" for number in range(1, 10_000))
    yield from (name for name in names if name not in taken and may_use_name(user, name))

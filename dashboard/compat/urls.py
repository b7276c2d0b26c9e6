"""URLs that a release offered, and to which no page links any more."""

from django.urls import path

from dashboard.compat import (
    board_views,
    cycle_views,
    edit_views,
    form_views,
    lesson_views,
    panel_views,
    picture_views,
    pod_fix_views,
    pod_views,
    replay_views,
    status_views,
)

status_patterns = [
    path("status/", status_views.show_status, name="status"),
    path("status/wait/", status_views.show_status, {"waits": True}, name="status-wait"),
]
lanes_patterns = [path("run.json", panel_views.get_run_lanes, name="run-lanes")]
cluster_patterns = [
    *status_patterns,
    *lanes_patterns,
    path("bricks.json", panel_views.get_picture, name="bricks"),
    path("changing.json", panel_views.get_changing_nodes, name="changing"),
    path("queue/diagram.json", panel_views.diagram_json, name="queue_diagram"),
    path("edits/", panel_views.show_menu, name="edits"),
    path("edits/forecast/bricks.json", panel_views.get_forecast, name="edit-forecast-bricks"),
    path("edits/forecast/lanes.json", panel_views.get_forecast_lanes, name="edit-forecast-lanes"),
    path("state.json", board_views.state_json, name="state"),
    path("step.json", board_views.get_step, name="step"),
    path("marks.json", board_views.marks_json, name="marks"),
    path("pods/<str:namespace>/<str:name>/answers.json", board_views.answers_json, name="pod-answers"),
    path("flow.json", board_views.flow_json, name="flow"),
    path("cycles/<int:number>/rows.json", cycle_views.rows_json, name="cycle-rows"),
    path("cycles/<int:number>/map-reduce.json", cycle_views.map_reduce_json, name="cycle-map-reduce"),
    path("cycles/<int:number>/draws.json", cycle_views.draws_json, name="cycle-draws"),
    path("edit-picture.json", picture_views.get_edit_picture, name="edit-picture"),
    path("edits/forecast/rows.json", picture_views.get_rows, name="edit-forecast-rows"),
    path("edits/forecast/picture.json", picture_views.get_picture, name="edit-forecast-picture"),
    path("edits/forecast/", edit_views.show_forecast, name="edit-forecast"),
    path("edits/forecast/wait/", edit_views.show_forecast, {"waits": True}, name="edit-forecast-wait"),
    path("edits/forecast/run/", edit_views.play_edit, name="edit-play"),
    path("edits/finish/", edit_views.finish_edit, name="edit-finish"),
    path("edits/run/", edit_views.start_run, name="edit-start"),
    path("edits/run/<int:number>/", edit_views.run_edit, name="edit-run"),
    path("edits/run/<int:number>/progress.json", edit_views.get_progress, name="edit-progress"),
    path("edits/run/<int:number>/cancel/", edit_views.cancel_run, name="edit-cancel"),
    path("nodes/<str:name>/edit/", form_views.node_edit, name="node-edit"),
    path("workloads/controllers/", form_views.enable_controllers, name="enable-controllers"),
    path("workloads/new/", form_views.add_deployment, name="workload-add"),
    path("pods/<str:namespace>/<str:name>.json", pod_views.pod_json, name="pod-json"),
    path("pods/<str:namespace>/<str:name>/why", pod_views.pod_why, name="pod-why"),
    path("pods/<str:namespace>/<str:name>/nodes.json", pod_views.list_pod_nodes, name="pod-nodes"),
    path("pods/<str:namespace>/<str:name>/filters.json", pod_views.explain_filters, name="pod-filters"),
    path("pods/<str:namespace>/<str:name>/fixes/", pod_fix_views.fix_branch, name="pod-fix"),
    path("problems/<slug:finding>/result/", replay_views.show_result, name="problem-result"),
    path("what-if/replay/", replay_views.replay, name="what-if-replay"),
    path("what-if/fix/replay/", replay_views.replay_fix, name="fix-replay"),
    path("what-if/<int:number>/branch/", replay_views.open_branch, name="what-if-branch"),
    path("what-if/<int:number>/replay/", replay_views.replay_job, name="what-if-job-replay"),
]

urlpatterns = [
    path("learn/<slug:slug>/journey.json", lesson_views.journey_json, name="lesson-journey"),
    path("learn/<slug:slug>/map-reduce.json", lesson_views.map_reduce_json, name="lesson-map-reduce"),
]

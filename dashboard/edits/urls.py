"""URLs of the edits feature."""

from django.urls import path

from dashboard.edits import forecast_views, views

cluster_patterns = [
    path("edits/", views.show_menu, name="edits"),
    path("edits/forecast/rows.json", forecast_views.get_rows, name="edit-forecast-rows"),
    path("edits/forecast/picture.json", forecast_views.get_picture, name="edit-forecast-picture"),
    path("edits/forecast/lanes.json", forecast_views.get_lanes, name="edit-forecast-lanes"),
    path("edits/forecast/run/", forecast_views.start_run, name="edit-play"),
    path("edits/compare/", forecast_views.compare_runs, name="edit-compare"),
    path("edits/draws/", forecast_views.switch_draws, name="edit-draws"),
    path("edits/finish/", views.finish_edit, name="edit-finish"),
    path("edits/run/", views.start_run, name="edit-start"),
    path("edits/run/<int:number>/", views.run_edit, name="edit-run"),
    path("edits/run/<int:number>/progress.json", views.get_progress, name="edit-progress"),
    path("edits/run/<int:number>/cancel/", views.cancel_run, name="edit-cancel"),
    path("edits/restore/", views.restore_state, name="edit-restore"),
    path("edits/start/", views.make_start, name="edit-move-start"),
    path("edits/branch/", views.offer_branch, name="edit-offer"),
]

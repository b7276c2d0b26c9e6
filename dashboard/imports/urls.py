"""URLs of the imports feature."""

from django.urls import path

from dashboard.imports import views

urlpatterns = [
    path("import/", views.import_page, name="import"),
    path("import/<int:number>/", views.import_job, name="import-job"),
    path("import/<int:number>/state.json", views.import_state, name="import-state"),
    path("import/<int:number>/cancel/", views.import_cancel, name="import-cancel"),
    path("import/<int:number>/rest/", views.import_rest, name="import-rest"),
]

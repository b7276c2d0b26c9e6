from django.urls import include, path

from notes import views

urlpatterns = [path("notes/<slug:cluster>/", views.count_notes), path("", include("config.urls"))]

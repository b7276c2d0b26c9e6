"""Forecasts a stored cluster's last edit, and runs it as the runner does."""

import html
from pathlib import Path

from django.utils.html import strip_tags

from scheduler.manifests.sources import Source
from scheduler.models.edit import Edit
from scheduler.runner.run import Run
from scheduler.services import forecasts
from scheduler.services.imports import cluster_import
from scheduler.services.runs import run_to_end


def get_last_edit(cluster):
    return Edit.objects.filter(cluster=cluster).last()


def forecast_last(cluster):
    edit = get_last_edit(cluster)
    forecast = forecasts.get_forecast(cluster, [edit])
    forecasts.save_forecast(edit, forecast)
    return forecast


def finish_run(cluster):
    run_to_end(cluster.pk)
    run = Run(cluster.pk, "test")
    while run.advance():
        pass
    cluster.refresh_from_db()


def import_production():
    path = Path(__file__).parents[2] / "data" / "production-cluster.json.gz"
    return cluster_import("production", [Source(path.name, path)]).cluster


def read_bar(client, name="test", query=""):
    return " ".join(html.unescape(strip_tags(client.get(f"/c/{name}/edits/forecast/wait/{query}").text)).split())

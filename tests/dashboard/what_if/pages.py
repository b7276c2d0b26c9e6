"""Asks a what-if question on its page, and reads the result."""

import html
import re

from scheduler.models.what_if import WhatIfJob
from tests.scheduler.what_if_tasks import run_waiting_tasks

PAGE = "/c/shop/what-if/"


def answer(client, **fields):
    response = client.post(f"{PAGE}start/", fields)
    assert response.status_code == 302, response.context["given"]
    job = WhatIfJob.objects.first()
    run_waiting_tasks(job.pk)
    job.refresh_from_db()
    assert job.state == "done", job.error
    return job


def read_heading(response):
    return " ".join(html.unescape(re.sub("<.*?>", "", re.search("<h1.*?</h1>", response.text, re.DOTALL)[0])).split())

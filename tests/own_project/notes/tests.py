"""Ordinary Django tests, which know nothing of Podium's own."""

from django.test import TestCase, override_settings

from notes.models import Note
from scheduler import services


class NoteTests(TestCase):
    def setUp(self):
        node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "a"}}
        cluster = services.cluster_create("shop", manifests=[node])
        Note.objects.create(node=cluster.node_set.get())
        self.client.defaults["SERVER_NAME"] = "localhost"

    def test_the_cluster_is_read_without_a_login(self):
        self.assertContains(self.client.get("/notes/shop/"), "1 notes")
        self.assertContains(self.client.get("/c/shop/position.json"), "has_moved")

    @override_settings(PODIUM_ANONYMOUS_READ="owner")
    def test_a_test_can_ask_for_the_strict_rule(self):
        self.assertContains(self.client.get("/c/shop/position.json"), "Log in", status_code=403)

"""Every way in which a user's model can refer to Podium's."""

from django.contrib.contenttypes.fields import GenericForeignKey
from django.db import models


class Note(models.Model):  # noqa: DJ008
    node = models.ForeignKey("scheduler.Node", models.CASCADE, null=True)
    pod = models.OneToOneField("scheduler.Pod", models.CASCADE, null=True)
    kubeobject = models.ForeignKey("scheduler.KubeObject", models.SET_NULL, null=True)
    uniteddeployment = models.ForeignKey("scheduler.UnitedDeployment", models.CASCADE, null=True, related_name="+")
    queueentry = models.ForeignKey("scheduler.QueueEntry", models.CASCADE, null=True)
    profile = models.ForeignKey("scheduler.Profile", models.CASCADE, null=True)
    nodes = models.ManyToManyField("scheduler.Node", related_name="listing_notes")
    content_type = models.ForeignKey("contenttypes.ContentType", models.CASCADE, null=True)
    object_id = models.BigIntegerField(null=True)
    subject = GenericForeignKey()


class Lock(models.Model):  # noqa: DJ008
    cluster = models.ForeignKey("scheduler.Cluster", models.PROTECT, null=True)
    node = models.ForeignKey("scheduler.Node", models.PROTECT, null=True)
    pod = models.ForeignKey("scheduler.Pod", models.RESTRICT, null=True)
    unguarded_node = models.ForeignKey("scheduler.Node", models.DO_NOTHING, null=True, related_name="+")

apiVersion: v2
name: podium
description: See why a pod is Pending, why it went to a node, and what a change would do.
version: 0.11.0
appVersion: 0.11.0

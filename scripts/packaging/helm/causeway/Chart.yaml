apiVersion: v2
name: causeway
description: A replicated MQTT hub with rules and queues, which acknowledges only what is on disk
type: application
version: 2.0.0
appVersion: 2.0.0
# The image has no shell, so pods wait before their stop by the action `sleep`.
kubeVersion: ">=1.30.0-0"
keywords: [mqtt, iot, queue]

apiVersion: v2
name: weft
description: A service for documents that several people edit at once
type: application
version: 0.1.0
kubeVersion: ">=1.23.0-0"

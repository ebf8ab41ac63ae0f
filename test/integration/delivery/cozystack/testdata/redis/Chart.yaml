apiVersion: v2
name: redis
description: Stand-in for a Cozystack application chart, which knows nothing about classes
version: 0.1.0

apiVersion: v2
name: cron
description: Example that applies its class to a CronJob and a Helm hook
version: 0.1.0
dependencies:
  - {name: cozy-lib, version: 0.18.0}

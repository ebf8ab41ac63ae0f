apiVersion: v2
name: podinfo
description: A stand-in for the public podinfo chart, which has a nodeSelector value and ignores _scheduling
version: 0.1.0

apiVersion: v2
name: nested-middle
version: 0.1.0

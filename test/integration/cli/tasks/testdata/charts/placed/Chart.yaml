apiVersion: v2
name: placed
version: 1.0.0

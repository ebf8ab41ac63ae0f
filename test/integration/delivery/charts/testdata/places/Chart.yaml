apiVersion: v2
name: places
version: 0.1.0

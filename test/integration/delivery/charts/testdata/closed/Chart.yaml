apiVersion: v2
name: closed
version: 0.1.0

apiVersion: v2
name: closed-below
version: 0.1.0

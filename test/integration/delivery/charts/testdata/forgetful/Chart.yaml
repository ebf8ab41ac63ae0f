apiVersion: v2
name: forgetful
version: 0.1.0

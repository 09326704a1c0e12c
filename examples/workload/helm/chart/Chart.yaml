apiVersion: v2
name: django
description: A Django site with PostgreSQL. Nothing in the chart knows about Holdfast.
type: application
version: 0.1.0
appVersion: "1"

"""The search for leaks that test_leaks.py and tests/negative run.

| to add | edit |
| --- | --- |
| a field, a collection, a person or a term of the agreement | world.py; each field and key gets its markers by itself |
| a reference, an index, a withheld field or a legal hold | linked.py |
| a file, or a place where none may show | `FILES` in world.py, and files.py |
| a route | routes.py; the search fails until every operation of docs/openapi.yaml is there |
| a state in which all routes are called | `Search.run` in search.py |
| a value that a confined workload controls | activity.py |
| a view that must show what a party received | views.py |
"""

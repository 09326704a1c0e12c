"""The two-world test (non-interference), which test_two_worlds.py and tests/negative run.

Two stores differ only in what `ask` says that one party cannot learn. The party sends the same requests to both, and must
observe the same. There is no list of exceptions: a difference is a leak, or a channel that `ask` must print.

| to add | edit |
| --- | --- |
| a collection, a field, an index or a term of a flow | agreement.py |
| a kind of secret | secrets.py |
| a request | requests.py; every operation with a channel in leaks/routes.py must be there |
| a state of the party or of a person | `Pair.enter_state` in pair.py |
| a member that holds the index of an entry | observations.py |
"""

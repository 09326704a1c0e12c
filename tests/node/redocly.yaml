extends: [recommended]
telemetry: 'off'
rules:
  # Each trustee runs a server of its own: there is no address that all share.
  no-server-example.com: off
  # What takes no parameter and no certificate has no error of its own. What any path may answer stands in the document's description.
  operation-4xx-response: off
  # People type the log's address with a final slash, and `/log/` only redirects.
  no-path-trailing-slash: off
  operation-2xx-response: off

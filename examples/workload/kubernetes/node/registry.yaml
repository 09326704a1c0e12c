version: 0.1
http:
  addr: $node:5000
storage:
  filesystem:
    rootdirectory: /var/lib/images

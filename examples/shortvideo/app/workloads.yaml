
# `make demo-app CONFINED=1` appends this to agreement.yaml. The backend then reaches the vault through its gateway, serves its users,
# and has no destination. The support desk stays outside, because a workload's party cannot use tickets.
workloads:
  backend:
    runs-as: app-us
    snapshots: none                  # Its data is in the vault.
    dns: answer-all
    ports:
      web: {port: 3000, to: subjects, limit: 1GiB per address and hour}

# Example holdfast.yaml that lists every key. Keys appear as `holdfast init` writes them, or commented out with a default
# or example value. Paths are relative to this file. Unknown keys are errors. Run `holdfast doctor` to check the file.
origin: oracle.example/evidence     # permanent name of the evidence (audit) log and of its key
trust-domain: holdfast.example      # SPIFFE trust domain in certificates: spiffe://<this>/party/<name>
listen: "127.0.0.1:8443"            # HTTPS API; requires client certificates
evidence-listen: "127.0.0.1:8480"   # public copy of the evidence log over plain HTTP; omit to disable
console:                            # web console sign-in; omit to disable
  listen: "127.0.0.1:8490"          # without tls, must be a local address, for example behind a TLS proxy
  # url: https://console.example     # public URL, used as the base of links
  # tls: {certificate: tls/console.crt, key: tls/console.key}
  # mail: {from: my-data@example.com, user: holdfast, password-file: keys/mail.password, ca-file: tls/relay-ca.crt, mails-per-hour: 1000}
  # sign-in: {issuer: https://login.example, client-id: holdfast, client-secret: keys/openid.secret, subject: sub, name: The App}
  #   Also accepts scope and response-mode. For Apple, replace client-secret with client-key, key-id and team-id.
tls: {certificate: tls/server.crt, key: tls/server.key, client-ca: tls/ca.crt}
# enrolment: {ca-key: tls/ca.key, trustee-key: parties/oracle.vkey}   # lets the server issue certificates for invitations and renewals
data: data
# store: rocksdb                     # or rados for a Ceph cluster; data then holds only this server's keys
rocksdb:                            # memory of the single-machine store; no effect on Ceph
  cache: 88MiB                      # recently read data, and the indexes and filters of the store's files
  memtables: 48MiB                  # recent writes
# rados: {pool: holdfast, user: holdfast, conf: /etc/ceph/ceph.conf, keyring: /etc/ceph/ceph.client.holdfast.keyring, namespace: holdfast, takeover: 1500ms}
# backups: {records: /backup, keys: /keys-backup, keep: 7d, timer: on}   # for holdfast-backup.timer; default: in backups/
root-keys: keys/root.keys           # required to decrypt data/; keep a copy separate from your backups
log-key: keys/log.key
log-level: warn                     # debug (every request), info (refusals), warn, error
# witnesses: [{key: "treasury.example/w+0e35d04d+BBXW…", url: "https://witness.treasury.example", interval: 0}]   # witnesses that cosign the log
# rules: /usr/share/holdfast/rules   # directory of rule packs that an agreement may adopt
# threads: 4                        # default: one per CPU core
bounds:
  connections: 10000
  header-bytes: 16384
  body-bytes: 1048576               # per request; imports and batches are streamed
  uploads: 64GiB                    # images, secrets and data that wait for workloads' gateways
  handshake-seconds: 5
  header-seconds: 10
  idle-seconds: 60
  subject-exports-per-hour: 60      # per subject, including views of My data; 0: no limit
  subject-requests-per-hour: 300    # per subject: choices, restriction, erasure and sign-in links
  party-exports-per-hour: 600       # per party and subject
sealed:                             # limits and sandbox for sealed modules
  workers: 1                        # worker processes per module
  # cores: [2, 3]                    # CPU cores to pin workers to, round-robin; use dedicated cores
  memory: 64MiB                     # maximum memory per run
  input: 4MiB                       # maximum size of one subject's records in the module's input format
  output: 1MiB                      # maximum output per run; a flow with a larger `output` cannot run
  run: 20ms                         # maximum wall-clock time per run
  beat: 2ms                         # responses are sent at multiples of this interval; 0 sends them immediately
  job-memory: 1024MiB               # maximum memory for a job, which reads all subjects
  job-input: 1024MiB                # maximum size of a job's records in the module's input format; allocated on demand
  job-minutes: 60                   # maximum wall-clock time of a job's module
  jail: all                         # required sandbox layers: all, or a list of names from 'holdfast doctor'

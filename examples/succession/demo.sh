#!/usr/bin/env bash
# A refused rollback, a planned handover, a rehearsal and a succession from escrow, in one log. docs/operate/succession.md explains the commands.
#   examples/succession/demo.sh build/quick        leaves its files in build/quick/demo-succession
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
build=$(cd "${1:-build/quick}" && pwd)
python=${PYTHON:-/usr/bin/python3}
export PATH="$build/bin:$PATH"
rm -rf "$build/demo-succession"
mkdir "$build/demo-succession"
cd "$build/demo-succession"
# The reader's own profile must play no part.
export HOLDFAST_DIR=$PWD
declare -A pid url
trap 'jobs -pr | xargs -r kill; wait' EXIT

say() { printf '\n\033[1m%s\033[0m\n' "$*"; }
note() { printf '\n# %s\n' "$*"; }
fail() {
  printf '\nThe demo failed: %s\nIts files and logs are in %s\n' "$*" "$PWD" >&2
  exit 1
}
# These leave the command's output in the file `output`.
quietly() { "$@" >output 2>&1 || fail "$*: $(<output)"; }
show() {
  echo "\$ $*"
  quietly "$@"
  sed 's/^/  /' output
}
refused() { # error code, command
  echo "\$ ${*:2}"
  if timeout 120 "${@:2}" >output 2>&1; then fail "${*:2} succeeded"; fi
  sed 's/^/  /' output
  expect "$1"
}
expect() { grep -qF -- "$1" output || fail "expected '$1' in: $(<output)"; }

start() { # name, a file that the command writes once it is ready, command
  "${@:3}" >"$1.out" 2>>"$1.log" &
  pid[$1]=$!
  local deadline=$((SECONDS + 120))
  until [[ -s $2 ]]; do
    if ! kill -0 "${pid[$1]}" 2>/dev/null || ((SECONDS > deadline)); then fail "$1 did not start: $(tail -n 3 "$1.log")"; fi
    sleep 0.02
  done
}
stop() {
  kill "${pid[$1]}"
  wait "${pid[$1]}"
}
serve() {
  echo "\$ holdfast serve --dir $1 &"
  start "$1" "$1/ready.json" holdfast serve --dir "$1"
}
# The closed connection stays in TIME_WAIT for a minute, during which Linux gives its port to no other program.
free_address() {
  "$python" -c 'import socket
server = socket.create_server(("127.0.0.1", 0))
with socket.create_connection(server.getsockname()):
    server.accept()[0].close()
print("%s:%d" % server.getsockname())'
}

init_trustee() { # directory, party, options
  url[$1]=https://$(free_address)
  local command=(holdfast init "$1" --trustee "$2" "${@:3}" --invite app-us --invite treasury --invite agent
    --host 127.0.0.1 --listen "${url[$1]#https://}" --evidence-listen off --console-listen off)
  echo "\$ ${command[*]}"
  quietly "${command[@]}"
}
enrol_app() { quietly holdfast enrol "$1/invitations/app-us.invitation" --dir "app-us@$1"; }
enrol_keyholders() { # the trustee's directory, options
  for party in treasury agent; do
    quietly holdfast enrol "$1/invitations/$party.invitation" --dir $party --signing-key $party.key "${@:2}"
  done
  echo "  treasury and agent enrol at $1."
}
draft() { # version, the trustee's directory and party
  local text name
  text=$(sed "s|@version@|$1|; s|@trustee@|$3|; s|@trustee.vkey@|$(<"$2/parties/$3.vkey")|; s|@log.vkey@|$(<"$2/keys/log.vkey")|" \
    "$here/agreement.yaml.in")
  for name in bytedance treasury agent witness; do text=${text//@$name.vkey@/$(<$name.vkey)}; done
  echo "$text" >"v$1.yaml"
}
prepare_successor() { # version, directory, party
  init_trustee "$2" "$3" --succeed "v$(($1 - 1)).signed" --country US --witness "treasury=$(jq -r .url witness.out)"
  note "Version $1 names $3 and its log key. The operator and the overseer sign it."
  show holdfast agreement sign "$2/next.yaml" --in-force "v$(($1 - 1)).signed" --key bytedance.key -o "v$1.signed"
  show holdfast agreement sign "v$1.signed" --in-force "v$(($1 - 1)).signed" --key treasury.key
}
verify() { # directory
  note 'An outsider verifies the whole history, with only the keys of the first agreement. The private parts are for auditors.'
  show holdfast verify "${url[$1]}/log" --ca "$1/tls/ca.crt" --party bytedance.vkey --party treasury.vkey --party oracle/parties/oracle.vkey
  expect 'PARTLY CHECKED: the tree and signatures are valid'
}

say 'Setup: oracle is the trustee, and treasury runs a witness. Any two of oracle, treasury and agent can open a backup.'
for party in bytedance treasury agent; do
  holdfast key new $party -o $party.key >$party.vkey 2>output || fail "$(<output)"
done
init_trustee oracle oracle --origin us-users.example/evidence
witness=(holdfast witness --dir witness --name treasury.example/witness --log oracle/keys/log.vkey --listen "$(free_address)" --json)
start witness witness.out "${witness[@]}"
jq -r .witness_key witness.out >witness.vkey
draft 1 oracle oracle
quietly holdfast agreement sign v1.yaml --key oracle/signing/oracle.signing.key -o v1.signed
for party in bytedance treasury; do quietly holdfast agreement sign v1.signed --key $party.key; done
# The agreement needed the witness's key, and now the witness needs the agreement.
stop witness
rm witness.out
start witness witness.out "${witness[@]}" --agreement v1.signed
jq -r '"witnesses: " + ([{key: .witness_key, url}] | tojson)' witness.out >>oracle/holdfast.yaml
serve oracle
enrol_app oracle
enrol_keyholders oracle
echo "\$ ${witness[*]} --agreement v1.signed &"
show holdfast agreement adopt v1.signed --dir oracle
printf 'subject,name\nana,Ana\nben,Ben\ncho,Cho\n' >people.csv
show holdfast import profile people.csv --dir app-us@oracle

say "1. The trustee starts from yesterday's disk"
stop oracle
show cp -a oracle/data yesterday
serve oracle
note 'Today Ben is erased, and a keyholder fetches its copy.'
show holdfast erase ben --yes --dir app-us@oracle
show holdfast escrow fetch escrow --dir treasury
note 'The server stops, and the old disk comes back, with Ben on it.'
stop oracle
show rm -r oracle/data
show mv yesterday oracle/data
refused evidence.rollback holdfast serve --dir oracle
note "With the missing entries from the keyholder's copy, the server starts, and Ben stays erased."
show holdfast store mark-restored --log escrow --dir oracle
serve oracle
refused vault.subject.unknown holdfast get account ben --dir app-us@oracle
verify oracle

say '2. The store moves to newco while the app runs'
prepare_successor 2 newco newco
note 'The app enrols at the empty server, so that it can switch at once.'
serve newco
enrol_app newco
stop newco
show holdfast key certificate --party newco --dir oracle
old=(--server "${url[oracle]}" --cert oracle/clients/newco.crt --key oracle/clients/newco.key --ca oracle/tls/ca.crt)
note 'The app keeps signing people up.'
start app app.out "$python" -B "$here/app.py" app-us@oracle app-us@newco
show holdfast takeover v2.signed "${old[@]}" --address "${url[newco]}" --dir newco
serve newco
wait "${pid[app]}" || fail "$(<app.log)"
cat app.out
enrol_keyholders newco --successor
note 'newco takes a backup and confirms, and oracle destroys its keys.'
show holdfast backup --rotate --dir newco
show holdfast takeover v2.signed "${old[@]}" --confirm --dir newco
[[ ! -e oracle/keys/root.keys && ! -e oracle/keys/log.key ]] || fail 'oracle still has its keys'
show holdfast key rotate-root --dir newco
refused handover.moved holdfast get account ana --dir app-us@oracle
stop oracle
verify newco

say '3. agent rehearses a recovery while newco serves'
show holdfast escrow allow-rehearsal agent --until 2d --key bytedance.key -o test.order --dir treasury
show holdfast escrow allow-rehearsal --order test.order --key treasury.key --dir treasury
show holdfast escrow fetch trial --dir agent
show holdfast escrow release trial --order test.order --key agent.key -o agent.share
show env HOLDFAST_DIR=treasury holdfast escrow release trial/manifest --order test.order -o treasury.share
show holdfast escrow rehearse trial --order test.order --share agent.share --share treasury.share --scratch . --dir agent
expect passed
show rm agent.share treasury.share

say '4. newco vanishes, and the other parties bring the service back from escrow'
show holdfast escrow fetch escrow --dir treasury
note 'After that backup, Dan signs up and Cho is erased. The keyholder fetches only the log.'
printf 'subject,name\ndan,Dan\n' >dan.csv
show holdfast import profile dan.csv --dir app-us@newco
show holdfast erase cho --yes --dir app-us@newco
show holdfast escrow fetch escrow --log-only --dir treasury
note "newco's server, disk and keys are gone. oracle steps in, with an empty directory and new keys."
{ kill -KILL "${pid[newco]}" && wait "${pid[newco]}"; } 2>/dev/null || true
show rm -r newco
show holdfast escrow check escrow --key treasury.key
prepare_successor 3 oracle-2 oracle
note 'One share opens nothing. Two do.'
show holdfast escrow release escrow/manifest --agreement v3.signed --key treasury.key -o treasury.share
refused escrow.shares.few holdfast takeover v3.signed --escrow escrow --share treasury.share --dir oracle-2
show holdfast escrow release escrow/manifest --agreement v3.signed --key agent.key -o agent.share
show holdfast takeover v3.signed --escrow escrow --share treasury.share --share agent.share --dir oracle-2
expect '1 record deposited'
serve oracle-2
enrol_app oracle-2
show holdfast key rotate-root --dir oracle-2
note "Ana is back, Cho stays erased, and the app repeats Dan's deposit."
show holdfast get account ana --dir app-us@oracle-2
expect Ana
refused vault.subject.unknown holdfast get account cho --dir app-us@oracle-2
show holdfast import profile dan.csv --dir app-us@oracle-2
verify oracle-2

say "Done in $SECONDS s. The files are in $PWD"

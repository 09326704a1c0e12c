# shellcheck shell=bash
# The setup and the steps that demo.sh and tour.sh share. They source it with their own arguments: BUILD and FOLDER.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
cd "$root"
build=$(realpath -m "${1:-build/quick}")
demo=$(realpath -m "${2:-build/demo}")
export PATH="$build/bin:$PATH" HOLDFAST_DIR=$demo/hf
signers=(bytedance oracle treasury)
declare -A running=() # process ids, by name
exec 3>&1             # for lines that are shown even if a command's output is redirected

say() { if [ -t 1 ]; then printf '\n\033[1m%s\033[0m\n' "$*"; else printf '\n%s\n' "$*"; fi; }
note() { printf '%s\n' "$*"; }
fail() {
  printf '\nThe demo failed: %s\n' "$*" >&2
  [ ! -s "$demo/server.log" ] || tail -n 20 "$demo/server.log" >&2
  exit 1
}
# Prints its arguments as they would be typed.
quoted() {
  local word words=()
  for word; do
    [[ $word =~ ^[[:alnum:]_./:@=+,-]+$ ]] || word=${word@Q}
    words+=("$word")
  done
  printf '%s' "${words[*]}"
}
# Shows a command, and runs it.
try() {
  printf '$ %s\n' "$(quoted "$@")" >&3
  "$@"
}
# Runs a command, and shows its output only if it fails.
quietly() { "$@" >"$demo/step.log" 2>&1 || fail "$*: $(cat "$demo/step.log")"; }
# expect FILTER JSON: the jq filter must be true.
expect() { jq -e "$1" >/dev/null <<<"$2" || fail "expected $1 of: ${2:0:400}"; }

# start NAME READY_FILE LOG_FILE COMMAND...: starts a server, and waits until it has written READY_FILE.
start() {
  local name=$1 ready=$2 log=$3
  shift 3
  "$@" 2>>"$log" 3>&- </dev/null &
  running[$name]=$!
  for _ in $(seq 3000); do
    [ ! -s "$ready" ] || return 0
    kill -0 "${running[$name]}" 2>/dev/null || break
    sleep 0.1
  done
  fail "$name did not start: $(tail -n 3 "$log")"
}
stop() {
  kill -TERM "${running[$1]}" 2>/dev/null || true
  wait "${running[$1]}" || true
  unset "running[$1]"
}
finish() {
  local status=$? name
  [ "$status" != 0 ] || [ -z "${KEEP:-}" ] || return 0
  for name in "${!running[@]}"; do stop "$name"; done
}
trap finish EXIT

# Stops what an earlier run with KEEP=1 left running, and enters an empty folder.
prepare_folder() {
  local ready pid
  [ -x "$build/bin/holdfast" ] || fail "$build/bin/holdfast does not exist; 'make demo' builds it"
  if [ "$demo" != "$(realpath -m build/demo)" ] && [ ! -e "$demo/.demo" ] && [ -n "$(ls -A "$demo" 2>/dev/null)" ]; then
    fail "$demo is not empty; name a new folder"
  fi
  for ready in "$demo/hf/ready.json" "$demo"/witnesses/*.json; do
    pid=$(jq -er .pid "$ready" 2>/dev/null) || continue
    # Another program may have this process id by now.
    [[ $(tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline") == *holdfast\ *"--dir "*"${demo#"$root"/}/"* ]] || continue
    kill -TERM "$pid"
    for _ in $(seq 600); do
      grep -qs . "/proc/$pid/cmdline" || break
      sleep 0.1
    done
  done
  rm -rf "$demo"
  mkdir -p "$demo"/{parties,witnesses,operator/source}
  cd "$demo"
  touch .demo
}

# generate_data PEOPLE VIEWS: writes people.csv and views.csv. The seed is fixed, so every run has the same people.
generate_data() {
  quietly "${PYTHON:-/usr/bin/python3}" "$root/examples/shortvideo/generate_people.py" --seed 1 --people "$1" --out people.csv
  quietly shortvideo_views --people people.csv --views "$2" --seed 1 --until "$(date -u +%F)" --out views.csv
}
# Prints the id of the Nth person.
person() { sed -n "$(($1 + 1))s/,.*//p" people.csv; }

# Creates the trustee's working directory and the signers' keys, and writes agreement.yaml with their public keys.
# The argument is `try` or `quietly`.
create_parties() {
  local party
  "$1" holdfast init hf --trustee oracle --party app-us --party bytedance --party treasury \
    --listen 127.0.0.1:0 --evidence-listen 127.0.0.1:0 >/dev/null
  printf 'rules: %s\n' "$(jq -Rn --arg path "$root/rules" '$path')" >>hf/holdfast.yaml
  cp hf/keys/log.vkey log.vkey
  cp "$root/examples/shortvideo/agreement.yaml.in" agreement.yaml
  for party in "${signers[@]}"; do
    "$1" holdfast key new "$party" -o "parties/$party.key" >/dev/null 2>step.log
    holdfast key show "parties/$party.key" >"$party.vkey"
  done
  for party in "${signers[@]}" log; do sed -i "s|@$party.vkey@|$(cat "$party.vkey")|" agreement.yaml; done
}

# sign_by_all FILE SIGNED_FILE
sign_by_all() {
  local source=$1 party
  for party in "${signers[@]}"; do
    quietly holdfast agreement sign "$source" --key "parties/$party.key" --rules "$root/rules" -o "$2"
    source=$2
  done
}

start_server() { start server hf/ready.json server.log holdfast serve --dir "$demo/hf" >/dev/null; }
address() { jq -r ".$1" hf/ready.json; }

# release NAME NUMBER WASM_FILE RUN: takes a module from the operator's source to its release with three signatures.
# RUN is `try` or `quietly`.
release() {
  local name=$1 number=$2 wasm=$3 run=$4 statement=operator/$1-$2.statement hash party
  "$run" holdfast module commit-source operator/source --module "$wasm" --name "$name" --number "$number" \
    --builder bytedance --compiler clang++ --flag=-O3 --flag=-msimd128 -o "$statement"
  "$run" holdfast module sign "$statement" --key parties/bytedance.key >/dev/null
  "$run" holdfast module submit "$statement" "$wasm" --as bytedance >/dev/null
  hash=$(sha256sum "$wasm" | cut -d' ' -f1)
  "$run" holdfast module show "$hash" --as treasury -o "$name-$number.statement"
  for party in oracle treasury; do
    "$run" holdfast module sign "$name-$number.statement" --key "parties/$party.key" >/dev/null
  done
  "$run" holdfast module release "$name-$number.statement" --as bytedance
}
copy_module_source() {
  cp "$root"/examples/shortvideo/modules/{trainer.cc,ranker.cc,model.h,vector.h} "$root"/sdk/guest/* operator/source/
}

verify() { try holdfast verify "$@" --party bytedance.vkey --party oracle.vkey --party treasury.vkey --as treasury; }
# forge_and_verify ENTRY: changes the support desk's first release in a copy of the log. `verify` must name that entry.
forge_and_verify() {
  local status=0
  cp -r log forged
  LC_ALL=C sed -i '0,/"email":"token"/s//"email":"clear"/' "$(grep -rlaF '"email":"token"' forged/tile/entries | sort | sed -n 1p)"
  verify forged >forged.txt 2>&1 || status=$?
  [ "$status" -ge 2 ] || fail "verify did not detect the forged entry (exit code $status)"
  grep -q "entry $1\b" forged.txt || fail "verify did not name entry $1: $(cat forged.txt)"
}

# print_next_steps SUBJECT AGAIN: SUBJECT is a person who is still stored, and AGAIN the command that repeats this run.
print_next_steps() {
  if [ -z "${KEEP:-}" ]; then
    say "Open the console"
    note "  $2 KEEP=1    # repeats this, leaves the server running and prints sign-in links"
    say "Try next"
  else
    say "Open the console (each link works once, within ten minutes)"
    note "  as the overseer  $(holdfast console --as treasury)"
    note "  as a person      $(holdfast console --subject "$1" --as app-us)"
    say "Try next"
    note "  export PATH=$(quoted "$build/bin"):\"\$PATH\" HOLDFAST_DIR=$(quoted "$demo/hf")"
    note "  holdfast get account $1 --as app-us    # the clear record"
    note "  holdfast console --as bytedance    # a new link; or --as oracle, --as treasury"
    note "  kill ${running[*]}    # stops the demo's processes"
  fi
  [ -n "${TOUR:-}" ] || note "  make demo TOUR=1    # the full tour: tickets, witnesses, rule packs and hostile modules"
  note "  (cd \"\$(mktemp -d)\" && $(quoted "$build/bin/holdfast") dev)    # a server for an agreement that you can edit"
  note "To use your own data, continue with docs/getting-started.md."
}

#!/usr/bin/env bash
# demo.sh [BUILD [FOLDER]]: the main story, from signing the agreement to the audit. `make demo` runs it.
# BUILD defaults to build/quick. FOLDER defaults to build/demo, and is replaced. Both are relative to the repository.
# TOUR=1 runs the full tour instead. KEEP=1 leaves the server running.
[ -z "${TOUR:-}" ] || exec "$(dirname "$0")/tour.sh" "$@"
# shellcheck source=examples/shortvideo/steps.sh
source "$(dirname "$0")/steps.sh"

# refused STATUS COMMAND...: the command must fail with this exit code.
refused() {
  local status=0
  try "${@:2}" 2>&1 || status=$?
  [ "$status" = "$1" ] || fail "expected exit code $1, got $status"
}

prepare_folder
note "A video app has its users in the US and its operator (bytedance) abroad. A trustee (oracle) holds the users' data,"
note "and an overseer (treasury) audits it. The names are illustrative, the data is synthetic, and long output is shortened."
generate_data 200 20000
subject=$(person 1)

say "1. The operator, the trustee and the overseer sign an agreement"
create_parties quietly
sign_by_all agreement.yaml agreement.signed
start_server
note "It says who receives which fields, and in which form. The operator's support desk gets:"
grep -m 1 -o 'profile: {email: token.*' agreement.yaml | sed 's/^/  /'
try holdfast agreement adopt agreement.signed --as oracle

say "2. The app's backend deposits 200 people and their 20,000 video views"
try holdfast import profile people.csv --as app-us | tee import.txt
grep -q '200 accepted' import.txt || fail "not all people were imported"
try holdfast import views views.csv --as app-us 2>step.log || fail "$(cat step.log)"

say "3. The backend reads clear values, and the support desk abroad reads masked ones"
account=$(try holdfast get account "$subject" --as app-us 2>step.log)
jq -r '.profile | "\({name, email, birthdate, zip}) and \(length - 4) more fields"' <<<"$account"
support=$(try holdfast get support "$subject" --as bytedance 2>receipt.txt)
jq -c .profile <<<"$support"
expect '.profile | (.email | startswith("tok_")) and (has("name") | not)' "$support"
receipt=$(grep -oE '[0-9]+' receipt.txt | sed -n 1p)
note "That release is entry $receipt of the audit log."

say "4. Anything that the agreement does not grant is refused, and the refusal is logged"
refused 4 holdfast get account "$subject" --as bytedance

say "5. The operator's recommender runs sealed: in a sandbox at the trustee, with no network"
copy_module_source
release feed-trainer 1 "$build/bin/modules/trainer.wasm" quietly
release feed-ranker 1 "$build/bin/modules/ranker.wasm" quietly
quietly holdfast job start train --as oracle --wait
note "All three parties signed its code, and it was trained on the views. Only the user's app receives the feed:"
feed=$(try holdfast get feed "$subject" --as app-us 2>step.log)
expect '(.feed | length) == 20' "$feed"
jq -r '[.feed[].video] | "\(.[:5] | join(", ")) and \(length - 5) more videos"' <<<"$feed"
refused 4 holdfast get feed "$subject" --as bytedance

say "6. A person asks to be erased, and the trustee destroys their encryption key"
try holdfast erase "$subject" --as app-us --yes 2>&1 | sed -n 1p
refused 5 holdfast get account "$subject" --as app-us

say "7. The overseer verifies the audit log, which recorded each release before it was sent"
verify "$(address evidence_url)" >verified.txt 2>&1 || fail "the log did not verify: $(cat verified.txt)"
grep -E '^(FLOW|account|support|feed|GOOD)' verified.txt
note "Someone edits a copy of the log to say that the desk received the e-mail address in the clear:"
quietly holdfast log export log
forge_and_verify "$receipt"
grep -E '^(WRONG|NOT GOOD)' forged.txt

print_next_steps "$(person 2)" "make demo"

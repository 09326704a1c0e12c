#!/usr/bin/env bash
# tour.sh [BUILD [FOLDER]]: the full tour of the example. `make demo TOUR=1` runs it. See demo.sh for the arguments.
# With KEEP=1, the server and its witnesses stay running, and the commands can be repeated in FOLDER.
# shellcheck source=examples/shortvideo/steps.sh
source "$(dirname "$0")/steps.sh"
TOUR=1

# call PARTY ARGUMENT...: calls the API over mutual TLS. It shows the response's body, and leaves it in $answer.
call() {
  answer=$(try curl -s --cacert hf/tls/ca.crt --cert "hf/clients/$1.crt" --key "hf/clients/$1.key" "${@:2}") ||
    fail "curl exited with code $?"
  [ -z "$answer" ] || note "$answer"
}
# start_witness PARTY ADDRESS: the witness writes its key and URL to witnesses/PARTY.json.
start_witness() {
  local command=(holdfast witness --dir "$demo/witnesses/$1" --name "$1.example/witness" --log log.vkey --listen "$2" --json)
  note "\$ $(quoted "${command[@]}") &"
  local ready=witnesses/$1.json
  # shellcheck disable=SC2094 # `start` only waits for the file to have content.
  start "witness-$1" "$ready" witnesses/log "${command[@]}" >"$ready"
}
# amend FILE OLD NEW [OLD NEW]...: prints the file with these replacements.
amend() {
  local text
  text=$(<"$1")
  shift
  while (($#)); do
    [[ $text == *"$1"* ]] || fail "the agreement lacks: $1"
    text=${text/"$1"/"$2"}
    shift 2
  done
  printf '%s\n' "$text"
}
# adopt VERSION OPTION...: all three parties sign that version, and it comes into force.
adopt() {
  sign_by_all "agreement-$1.yaml" "agreement-$1.signed"
  try holdfast agreement adopt "agreement-$1.signed" "${@:2}"
}
# Prints the newest log entry of a kind.
newest() { holdfast log tail --as treasury --count 20 2>/dev/null | grep "\"kind\":\"$1\"" | tail -n 1 | jq -c .; }
# hostile VARIANT NUMBER: replaces the ranker with a hostile module, and requests a feed.
hostile() {
  release feed-ranker "$2" "$build/bin/modules/hostile-$1.wasm" quietly
  call app-us "$url/v1/flows/feed/subjects/$other"
}

prepare_folder
ln -s "$root/rules" rules
note "A video app has its users in the US and its operator (bytedance) abroad. A trustee (oracle) holds the users' data,"
note "and an overseer (treasury) audits it. The names are illustrative. The tour generates 3,000 people and 300,000 views,"
note "and runs its commands in $demo."
generate_data 3000 300000
subject=$(person 1)
other=$(person 2)

say "1. The parties sign an agreement"
note "The trustee creates a working directory, with its keys and a certificate for each caller. The operator, the trustee and"
note "the overseer each create a signing key. The app's backend (app-us) signs nothing, and needs only its certificate."
create_parties try
note "The agreement contains their public keys and that of the audit log. It is checked before anyone signs:"
try holdfast agreement check agreement.yaml
note "A printable page shows who receives which data, as a map and as a table:"
try holdfast agreement show agreement.yaml --html -o agreement.html
grep -q 'class="map"' agreement.html || fail "the agreement's page has no map"
note "The overseer's analyst queries the agreement. The answers follow from the document alone, without a server:"
try holdfast agreement ask 'can CN learn user.contact.email?' agreement.yaml
try holdfast agreement ask 'why can bytedance not learn user.contact.email as clear?' agreement.yaml &&
  fail "bytedance could learn e-mail addresses"
note "The operator drafts a version that gives its support desk clear e-mail addresses. The check rejects it, and says why:"
sed 's/email: token, birthdate/email: clear, birthdate/' agreement.yaml >draft.yaml
try holdfast agreement check draft.yaml | tee draft.txt && fail "the draft was not rejected"
grep -q 'user.contact.email can reach CN' draft.txt || fail "the check did not show the path"
note "All three parties sign the original version:"
try holdfast agreement sign agreement.yaml --key parties/bytedance.key -o agreement.signed
try holdfast agreement sign agreement.signed --key parties/oracle.key
try holdfast agreement sign agreement.signed --key parties/treasury.key
note "The overseer and the operator each run a witness. A witness cosigns the log only if it extends what the witness saw before."
start_witness treasury 127.0.0.1:0
start_witness bytedance 127.0.0.1:0
printf 'witnesses: %s\n' "$(jq -cs 'map({key: .witness_key, url})' witnesses/*.json)" >>hf/holdfast.yaml
note "The trustee starts the server and adopts the agreement. The adoption is the log's first entry:"
note '$ holdfast serve --dir hf &'
start_server
url=$(address url)
evidence=$(address evidence_url)
try holdfast agreement adopt agreement.signed --as oracle
entry=$(try holdfast log entry 0)
jq -c . <<<"$entry"
expect '.kind == "agreement.adopted" and (.signed_by | length) == 3' "$entry"

say "2. The app deposits its data"
try holdfast import profile people.csv --as app-us | tee import.txt
grep -q '3,000 accepted' import.txt || fail "not all people were imported"
try holdfast import views views.csv --as app-us | tee import.txt
grep -q '300,000 accepted' import.txt || fail "not all views were imported"

say "3. Each party receives only what the agreement grants"
note "The app's backend reads an account in the clear:"
call app-us "$url/v1/flows/account/subjects/$subject"
account=$answer
expect '.profile | has("name") and has("email") and has("birthdate")' "$account"
note "The operator's support desk reads the same person. It gets a token, a year of birth and three digits of the zip code:"
call bytedance -D support.headers "$url/v1/flows/support/subjects/$subject"
expect '(.profile.email | startswith("tok_")) and (.profile.birthdate | tostring | length) == 4 and (.profile.zip | length) == 3' "$answer"
expect '(.profile | has("name") or has("phone") or has("street")) | not' "$answer"
printf '%s' "$answer" >support.json
receipt=$(tr -d '\r' <support.headers | awk 'tolower($1) == "holdfast-receipt:" {print $2}')
salt=$(tr -d '\r' <support.headers | awk 'tolower($1) == "holdfast-salt:" {print $2}')
note "The response has a receipt. Anyone can fetch its proof, and the recipient can check the response against the log:"
try holdfast log proof "$receipt" -o "$receipt.tlog-proof"
try holdfast log check-receipt "$receipt.tlog-proof" --log-key log.vkey --payload support.json --salt "$salt"
note "The operator tries to track this person in the public log. Its own receipt gives it the person's pseudonym:"
call bytedance "$url/v1/entries/$receipt/private"
pseudonym=$(jq -r .subject <<<"$answer")
linked=$(holdfast log tail --count 1000 | grep -cF -e "$pseudonym" || true)
audited=$(holdfast log tail --count 1000 --as treasury | grep -cF -e "$pseudonym" || true)
note "The pseudonym appears in $linked public entries. The overseer, as the log's auditor, finds it in $audited."
((linked == 0 && audited >= 2)) || fail "the pseudonym must appear only in the private parts"
note "The support desk requests a flow that the agreement does not declare:"
call bytedance "$url/v1/flows/contacts/subjects/$subject"
expect '.status == 403 and .code == "flow.unknown" and (.detail + .where | contains("contacts"))' "$answer"
note "The operator receives weekly totals with differential privacy, whose noise hides each individual:"
try holdfast get weekly-report --as bytedance >weekly.json
jq -c . weekly.json
expect '.groups[0].views > 150000 and .groups[0].views < 450000 and .noise.views > 5000' "$(cat weekly.json)"
note "A second request in the same week returns the same totals, so the noise cannot be averaged away:"
try holdfast get weekly-report --as bytedance | cmp - weekly.json || fail "the totals were computed again"
note "The desk reads 500 people in one batch. Each release has its own log entry:"
sed -n '2,501s/,.*//p' people.csv >callers.txt
try holdfast batch support callers.txt --as bytedance >callers.ndjson
[ "$(grep -c '"receipt"' callers.ndjson)" = 500 ] || fail "the batch did not release 500 people"

say "4. Tickets, witnesses and suspension replace standing access"
note "The desk read 500 people without giving a reason. Under version 2, it needs a ticket that the trustee approves, and"
note "the operator receives nothing until both witnesses have cosigned the log entry:"
amend agreement.yaml 'version: 1' 'version: 2' \
  $'\ncollections:' "
witnesses:                               # one for each side
  keys:
    treasury:  $(jq .witness_key witnesses/treasury.json)
    bytedance: $(jq .witness_key witnesses/bytedance.json)
  quorum: {need: all, of: [treasury, bytedance]}

collections:" \
  '16KiB per release]' '16KiB per release]
    by: request
    approved-by: trustee
    for-at-most: 4h
    subjects-at-most: 20
    witnessed: true' \
  '    aggregate:' $'    witnessed: true\n    aggregate:' >agreement-2.yaml
# The exit code is 1, because the witnesses are new signers.
try holdfast agreement diff agreement.signed agreement-2.yaml | tee diff.txt || true
grep -q "^closes .*'support'" diff.txt || fail "version 2 leaves the desk its standing access"
adopt 2 --as oracle
call bytedance "$url/v1/flows/support/subjects/$other"
expect '.status == 403 and .code == "ticket.missing"' "$answer"
note "A user calls support. The desk states its purpose and the trustee approves. The ticket covers one person only:"
ticket=$(try holdfast ticket ask support --purpose 'a caller cannot log in' --for 30m --as bytedance --json | jq .ticket)
try holdfast ticket list
try holdfast ticket approve "$ticket" --key parties/oracle.key
desk() { call bytedance -H "Holdfast-Ticket: $ticket" "$url/v1/flows/support/subjects/$1"; }
desk "$other"
expect 'has("profile")' "$answer"
desk "$subject"
expect '.status == 403 and .code == "ticket.spent"' "$answer"
note "The log entry names the ticket, and the checkpoint carries both witnesses' signatures:"
entry=$(newest released)
note "$entry"
expect ".ticket == $ticket" "$entry"
try curl -s "$evidence/checkpoint" | tee checkpoint.txt
[ "$(grep -c '\.example/witness ' checkpoint.txt)" = 2 ] || fail "a witness has not cosigned"
note "The overseer's witness stops. Nothing is released abroad until it returns, but the app keeps working:"
witness_address=$(jq -r '.url | ltrimstr("http://")' witnesses/treasury.json)
stop witness-treasury
desk "$other"
expect '.status == 503 and .code == "witness.away" and (.detail | contains("treasury"))' "$answer"
call app-us "$url/v1/flows/account/subjects/$other"
expect 'has("profile")' "$answer"
start_witness treasury "$witness_address"
for _ in $(seq 300); do # until the server has reconnected
  desk "$other" >/dev/null 3>&1
  [[ $answer == *witness.away* ]] || break
  sleep 0.2
done
note "The overseer's signature alone suspends all releases to the operator, even with a ticket. The app is not affected:"
try holdfast suspend bytedance --key parties/treasury.key --reason 'an audit'
desk "$other"
expect '.status == 403 and .code == "party.suspended"' "$answer"
call app-us "$url/v1/flows/account/subjects/$other"
expect 'has("profile")' "$answer"
try holdfast resume bytedance --key parties/treasury.key
desk "$other"
expect 'has("profile")' "$answer"
try holdfast ticket end "$ticket" --as bytedance

say "5. A rule pack enforces a law's thresholds"
note "Version 3 gives the operator the places where people watch, to about a kilometre. It also adopts the US rule on bulk data"
note "(28 CFR 202), which allows this for at most 1,000 devices in twelve months. The diff shows the new access:"
amend agreement-2.yaml 'version: 2' 'version: 3' \
  $'\nflows:\n' '  places:
    from: [app-us]
    key: event
    keep: 400d
    fields:
      device: {type: text, category: user.device.device_id}
      spot:   {type: text, category: user.location.precise}

flows:
  nearby:                                # where people watch, to within a kilometre
    to: bytedance
    use: functional.service.improve
    gives: {places: {spot: place to 2 decimals}}
    erase-within: 30d
    witnessed: true

' \
  '{never: user.location,  to: {country: CN}}' '{never: user.location,  to: {country: CN}, unless: generalised}' \
  $'\nprohibitions:' "
under: [{rules: us-28cfr202@3, sha256: $(sha256sum rules/us-28cfr202@3.yaml | cut -d' ' -f1)}]

prohibitions:" >agreement-3.yaml
try holdfast agreement diff agreement-2.signed agreement-3.yaml --rules rules && fail "version 3 grants no new access"
note "Each rule of the pack holds always, or because of a limit that the server enforces:"
try holdfast agreement check agreement-3.yaml --rules rules
adopt 3 --as oracle
{
  echo subject,event,device,spot
  sed -n '2,1201s/,.*//p' people.csv |
    awk '{printf "%s,1,phone-%d,\"%.5f,%.5f\"\n", $1, NR, 37 + NR % 997 / 1000, -122 + NR % 991 / 1000}'
} >places.csv
try holdfast import places places.csv --as app-us
note "These are 1,200 people with one phone each. The operator requests all of them:"
sed -n '2,$s/,.*//p' places.csv >places.txt
try holdfast batch nearby places.txt --as bytedance >places.ndjson && fail "the threshold refused nobody"
released=$(grep -c '"receipt"' places.ndjson) refused=$(grep -c '"rule.threshold"' places.ndjson)
note "$released were released, and $refused refused. The first refusal:"
grep -m 1 '"rule.threshold"' places.ndjson
[ "$released $refused" = "1000 200" ] || fail "expected 1,000 releases and 200 refusals"

say "6. A person exports their data, and is erased"
try holdfast key certificate --subject "$subject" >/dev/null
call "subject-$subject" -o export.json "$url/v1/subjects/$subject/export"
try jq -c .recipients export.json
email=$(jq -r .profile.email <<<"$account")
grep -qF "$email" export.json || fail "the export lacks the e-mail address"
note "They request erasure with their own certificate. The server responds once their key is gone from every file:"
call "subject-$subject" -X DELETE "$url/v1/subjects/$subject"
call app-us "$url/v1/flows/account/subjects/$subject"
expect '.status == 404 or .status == 403' "$answer"
note "The data cannot be recovered from the disk either. A second server starts on a full copy of the records and keys, with"
note "the same root key. It returns another person's data, but not this person's."
mkdir copy
try holdfast backup "$demo/copy/records" --keys "$demo/copy/keys" --as oracle >/dev/null
try holdfast restore copy/records --keys copy/keys --to copy/hf/data >/dev/null
cp -r hf/keys hf/tls hf/clients copy/hf/
# The copy's log is a second history under the same key. A witness that saw it would never cosign the original again.
grep -v '^witnesses:' hf/holdfast.yaml >copy/hf/holdfast.yaml
note "A server starts only after the agreement's witnesses have confirmed its log, so the copy adopts a version without them."
sed -e 's/^version: 3/version: 4/' -e '/^witnesses:/,/^$/d' -e '/witnessed: true/d' agreement-3.yaml >agreement-copy.yaml
adopt copy --offline --dir copy/hf
start copy copy/hf/ready.json copy/server.log holdfast serve --dir copy/hf >/dev/null
copy_url=$(jq -r .url copy/hf/ready.json)
try holdfast store settle --as oracle --dir copy/hf >/dev/null
call app-us "$copy_url/v1/flows/account/subjects/$other"
expect '.profile | has("email")' "$answer"
call app-us "$copy_url/v1/flows/account/subjects/$subject"
expect '.status == 404 or .status == 403' "$answer"
stop copy
rm -rf copy agreement-copy.*
if grep -rqF "$email" hf/data; then fail "a file still contains the erased e-mail address"; fi

say "7. The overseer verifies the log, with its URL, the parties' public keys and an auditor's certificate"
verify "$evidence" --state log.state || fail "the log did not verify"
note "Someone edits a copy of the log to say that the desk received the e-mail address in the clear:"
try holdfast log export log
forge_and_verify "$receipt"
cat forged.txt

say "8. The operator's code runs at the trustee, sealed"
note "The operator compiles its proprietary trainer and ranker from C++ to WebAssembly:"
copy_module_source
for module in trainer ranker; do
  try clang++ --target=wasm32-wasi -std=c++20 -O3 -msimd128 -fno-exceptions -Wl,--strip-all \
    "operator/source/$module.cc" -o "operator/$module.wasm"
done
note "It commits to the source without revealing it, signs a statement about the module, and submits both. The trustee's"
note "server inspects the module and tests it in a sandbox on synthetic records. The overseer reviews that report. Flows run"
note "the module only after all three parties have signed."
release feed-trainer 1 operator/trainer.wasm try
expect '.kind == "module.released" and (.signed_by | length) == 3' "$(newest module.released)"
release feed-ranker 1 operator/ranker.wasm quietly
note "The ranker is released in the same way. The operator then shows a reviewer one file, and proves that it is part of the"
note "committed source. The proof reveals nothing about the other files:"
try holdfast module open-file model.h --source operator/source -o model.opening
try holdfast module open-file --check model.opening --statement feed-ranker-1.statement --content operator/source/model.h
note "There is no feed until a model exists:"
call app-us "$url/v1/flows/feed/subjects/$other"
expect '.status == 403 and .code == "product.none"' "$answer"
note "The trustee runs the trainer over all views. The resulting model stays with the trustee:"
try holdfast job start train --as oracle --wait
entry=$(newest job.finished)
note "$entry"
expect '.kind == "job.finished" and .product == "model" and .records > 290000' "$entry"
note "The app requests a person's feed, and receives 20 videos that are ranked by that person's own views:"
call app-us "$url/v1/flows/feed/subjects/$other"
feed=$answer
expect '(.feed | length) == 20' "$feed"
grep "^$other," views.csv | cut -d, -f3 | sort -u >seen.txt
jq -r '.feed[].video' <<<"$feed" | sort -u >feed.txt
[ -s seen.txt ] || fail "the person has no views"
[ -z "$(comm -12 seen.txt feed.txt)" ] || fail "the feed contains a video that the person has seen"
call app-us "$url/v1/flows/feed/subjects/$(person 3)" >/dev/null 3>&1
[ "$(jq -c .feed <<<"$answer")" != "$(jq -c .feed <<<"$feed")" ] || fail "two people have the same feed"
note "To measure quality, the recommender is trained on the first 80 % of a history and compared with what people watched next:"
modules=$build/examples/shortvideo/modules
try "$modules/shortvideo_quality" --trainer "$modules/shortvideo_trainer" --ranker "$modules/shortvideo_ranker" \
  --generate 300000 --people 300 || fail "the feed is no better than popularity"
note "The operator requests the feed itself, and is refused:"
call bytedance "$url/v1/flows/feed/subjects/$other"
expect '.status == 403 and .code == "flow.party"' "$answer"
note "A draft that grants it the feed fails the check. A module's output has the data categories of its input and its model:"
sed 's/to: subject via app-us/to: bytedance/' agreement.yaml >draft.yaml
try holdfast agreement check draft.yaml | tee draft.txt && fail "the draft was not rejected"
grep -q 'agreement.prohibition.broken' draft.txt || fail "the draft breaks no prohibition"

say "9. The sandbox contains hostile modules"
note "A ranker that imports a socket function is rejected, first by the operator's own copy of Holdfast:"
socket=operator/socket.wasm
cp "$build/bin/modules/hostile-socket.wasm" "$socket"
commit=(holdfast module commit-source operator/source --name feed-ranker --number 2 --builder bytedance --compiler clang++
  -o operator/socket.statement)
try "${commit[@]}" --module "$socket" 2>&1 && fail "commit-source accepted the socket"
note "The operator could bypass that check and write the statement itself. The trustee's server rejects it too, and logs that:"
quietly "${commit[@]}" --module operator/ranker.wasm
jq --arg good "$(sha256sum operator/ranker.wasm | cut -d' ' -f1)" --arg bad "$(sha256sum "$socket" | cut -d' ' -f1)" \
  '.payload |= (@base64d | sub($good; $bad) | @base64)' operator/socket.statement >socket.statement
quietly holdfast module sign socket.statement --key parties/bytedance.key
try holdfast module submit socket.statement "$socket" --as bytedance 2>&1 | tee socket.txt && fail "the server accepted the socket"
grep -q 'sock_send' socket.txt || fail "the error does not name the import"
entry=$(newest refused)
note "$entry"
expect '.operation == "module-submit" and .reason == "sealed.module.import"' "$entry"
note "All three parties sign the next modules without reviewing them. The first searches its input for the person's e-mail"
note "address, to hide it in the feed. The flow does not read that field, so the module finds nothing:"
hostile email 2
[[ $answer != *"$(grep "^$other," people.csv | grep -o '[^,]*@[^,]*')"* ]] || fail "the e-mail address was released"
note "The second writes past the end of its response:"
hostile behind 3
expect '.code == "sealed.run.frame"' "$answer"
newest run.failed
note "The third exhausts its memory:"
hostile memory 4
expect '.code | startswith("sealed.run.")' "$answer"
newest run.failed
note "The fourth loops forever:"
hostile spin 5
# A busy machine reports the second code.
expect '.code == "sealed.run.time" or .code == "sealed.run.overstayed"' "$answer"
newest run.failed
note "The server is unaffected. With the original ranker released again, the feed has the same videos as before:"
release feed-ranker 6 operator/ranker.wasm quietly
call app-us "$url/v1/flows/feed/subjects/$other"
[ "$(jq -r '.feed[].video' <<<"$answer" | sort -u)" = "$(cat feed.txt)" ] || fail "the feed has changed"

say "10. The overseer verifies the rest of the log, and writes the annual report"
verify "$evidence" --state log.state || fail "the log did not verify"
report=(holdfast report "$evidence" --party bytedance.vkey --party oracle.vkey --party treasury.vkey --as treasury)
try "${report[@]}" --from "$(date -u +%Y)-01-01" --to "$(date -u +%Y)-12-31" -o report.html
grep -q 'Verified.' report.html || fail "the report does not say that the log is verified"
note "Each figure of the report can be traced to its log entries:"
traced=$(try "${report[@]}" --entries flow:support@1 2>/dev/null | wc -l)
note "Under version 1, the support desk has $traced entries: one single read and a batch of 500."
[ "$traced" = 501 ] || fail "the report traced $traced entries of the support flow"
note "$demo now has the agreement (agreement.html), the report (report.html) and a copy of the log (log)."

print_next_steps "$other" "make demo TOUR=1"

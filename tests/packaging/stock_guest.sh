#!/usr/bin/env bash
# Runs at each boot of stock_host.sh's guest. The first boot installs the bundle, serves a workload and cuts the power.
set -Eeuo pipefail
cd /root
export HOLDFAST_DIR=/var/lib/holdfast
unit=holdfast-workload@site
trap 'echo "failed at line $LINENO: $BASH_COMMAND"; journalctl -b -n 30 -o cat -u holdfast -u $unit' ERR

# expect NAME COMMAND... TEXT checks that the command prints the text.
expect() {
  local shown
  shown=$("${@:2:$#-2}" 2>&1 </dev/null || true)
  [[ $shown == *"${*: -1}"* ]] || { echo "$shown"; return 1; }
  echo "ok: $1"
}
page() { busybox wget -q -O - "http://127.0.0.1:8000/$1"; }
await_site() {
  local deadline=$((SECONDS + 300))
  until page index.html &>/dev/null; do ((SECONDS < deadline)) && sleep 1 || return 1; done
}
inside() { holdfast workload exec site web --as custodian -- sh -c "$1"; }
verify() { holdfast verify https://127.0.0.1:8443/log --as auditor --party company.vkey --party custodian.vkey --party auditor.vkey; }

start_server() {
  tar -x -C /opt -f bundle.tar.gz
  sh /opt/holdfast-*/install
  if grep /usr/bin/holdfast /etc/systemd/system/holdfast*; then return 1; fi
  sysctl -qw user.max_user_namespaces=0
  runuser -u holdfast -- holdfast init $HOLDFAST_DIR --trustee custodian --party company --party auditor >/dev/null
  echo 'backups: {timer: off}' >>$HOLDFAST_DIR/holdfast.yaml # The guest has only one disk.
  systemctl enable -q --now holdfast
  expect "the server runs without user namespaces, and doctor names the setting" holdfast doctor user.max_user_namespaces
  sysctl -qw user.max_user_namespaces=10000
  systemctl restart holdfast
  expect "the sealed worker runs from the bundle" holdfast doctor "sandboxed by"
  expect "the worker's AppArmor profile is loaded" cat /sys/kernel/security/apparmor/profiles holdfast-sealed-worker
  if ldd /opt/holdfast-*/bin/holdfast | grep '=>' | grep -vE '/opt/|lib(c|m|pthread|resolv|dl|ssl|crypto)\.so'; then return 1; fi
}

adopt_agreement() {
  local party
  for party in company custodian auditor; do holdfast key new $party 2>/dev/null >$party.vkey; done
  cat >agreement.yaml <<END
holdfast: 1
agreement: stock
version: 1
log: $(<$HOLDFAST_DIR/keys/log.vkey)
subjects: {country: DE}
auditors: [auditor]
parties:
  company: {role: operator, country: US, key: "$(<company.vkey)"}
  custodian: {role: trustee, country: DE, key: "$(<custodian.vkey)"}
  auditor: {role: overseer, country: DE, key: "$(<auditor.vkey)"}
  app: {role: recipient, country: DE}
collections:
  profile: {from: [custodian], keep: 1y, fields: {email: {type: text, category: user.contact.email}}}
flows:
  support: {to: company, use: essential.service, gives: {profile: {email: token}}, erase-within: 30d}
  service: {to: custodian, use: essential.service, gives: {profile: {email: clear}}, erase-within: 30d}
workloads:
  site:
    runs-as: app
    snapshots: none
    staff: {to: [custodian], use: essential.service, approved-by: overseer, for-at-most: 1h, rights: none}
    ports: {web: {port: 8000, to: subjects, limit: 10MiB per address and hour}}
changes: {agreement: {signed-by: [operator, trustee, overseer]}, workload: {signed-by: [operator, overseer]}}
END
  holdfast agreement sign agreement.yaml --key company.key -o signed >/dev/null
  for party in custodian auditor; do holdfast agreement sign signed --key $party.key >/dev/null; done
  holdfast agreement adopt signed --as custodian
}

release_site() {
  mkdir -p layer/{bin,www,data,usr/sbin}
  cp /bin/busybox layer/bin/ && for name in sh httpd dd; do ln -s busybox layer/bin/$name; done
  printf '#!/bin/sh\necho row >/data/table && echo saved\n' | install /dev/stdin layer/usr/sbin/mysqld
  echo 'from the image' >layer/www/index.html
  umoci init --layout image && umoci new --image image:site && umoci insert --image image:site layer /
  echo '{workload: site, version: 1, containers: {web: {image: image, command: [/bin/httpd, -f, -p, "8000", -h, /www], memory: 400MiB,
         volumes: {/www: pages, /data: data}}}}' >workload.yaml
  holdfast workload submit workload.yaml --sign-with company.key --as company >/dev/null
  holdfast workload release site --sign auditor.key --as auditor --yes >/dev/null
  holdfast key certificate --gateway app >/dev/null
  mkdir -p /etc/holdfast/workloads /etc/systemd/system/$unit.service.d
  echo "OPTIONS=\"--dir $HOLDFAST_DIR --as gateway-app --image /root/image --publish web=0.0.0.0:8000\"" >/etc/holdfast/workloads/site.conf
  printf '[Service]\nMemoryMax=250M\n' >/etc/systemd/system/$unit.service.d/memory.conf
  systemctl enable -q $unit
}

first_boot() {
  start_server
  adopt_agreement
  release_site
  touch has-booted
  sync
  systemctl start $unit
  await_site
  printf 'subject,email\n1,ida@example.org\n' >people.csv
  holdfast import profile people.csv --as custodian
  # This commits ext4's journal, and so the new volumes' names, but not their files' contents.
  dd if=/dev/zero of=mark count=1 conv=fsync status=none
  echo "the first boot has passed"
  stty -F /dev/ttyS1 >/dev/null  # Closing the line waits until it has sent everything.
  echo b >/proc/sysrq-trigger
}

second_boot() {
  await_site
  expect "a new volume outlasts the power cut" page index.html "from the image"
  expect "so does a deposit" holdfast get service 1 --as custodian ida@example.org
  expect "the operator gets a token" holdfast get support 1 --as company tok_
  echo '/usr/sbin/mysqld { /** r, }' | apparmor_parser --replace
  expect "the machine's profiles do not attach in a container" inside /usr/sbin/mysqld saved
  expect "the unit's limit covers its containers" inside 'dd if=/dev/zero of=/dev/null bs=300M count=1; echo "code $?"' "code 137"
  ufw --force enable >/dev/null
  expect "doctor names a closed port" holdfast doctor "ufw allow 8000/tcp"
  ufw allow 80,8000/tcp >/dev/null
  holdfast doctor >doctor.txt || { cat doctor.txt; return 1; }
  if grep firewall doctor.txt; then return 1; fi
  # systemd cannot start a unit in a control group that the last run has left divided.
  systemctl kill -s KILL --kill-whom=main $unit
  await_site
  systemctl restart $unit
  await_site
  expect "the log verifies" verify GOOD
  echo "the second boot has passed"
}

if [[ -e has-booted ]]; then second_boot; else first_boot; fi

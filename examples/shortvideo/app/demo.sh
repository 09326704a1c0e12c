#!/usr/bin/env bash
# Builds the client and the app, and starts everything. `make demo-app` calls it.
#   examples/shortvideo/app/demo.sh build/quick        APP_PORT, DESK_PORT, APPROVALS_PORT: other ports than 3000 to 3002; 0 is any
#                                                        CONFINED=1 runs the backend as a confined workload, as root
set -euo pipefail
cd "$(dirname "$0")/../../.."
mkdir -p build/app
exec 9>build/app/.lock
flock 9 # another demo or test may be building it
export NODE_DISABLE_COMPILE_CACHE=1 # npm would leave its cache in the temporary folder
for folder in . examples/shortvideo/app/browser; do
  [[ $folder/node_modules/.package-lock.json -nt $folder/package-lock.json ]] || (cd "$folder" && npm ci --no-audit --no-fund --loglevel=error) ||
    { echo "npm could not install the packages of $folder/package.json: it needs its registry, or a filled cache" >&2; exit 1; }
done
node_modules/.bin/tsc -b sdk/typescript examples/shortvideo/app examples/shortvideo/app/browser # only what has changed
cp examples/shortvideo/app/public/* build/app/public/
cp examples/shortvideo/app/browser/node_modules/tus-js-client/dist/tus.min.js build/app/public/tus.js
cp examples/shortvideo/app/browser/node_modules/hls.js/dist/hls.light.min.js build/app/public/hls.js
as_root=()
if [[ -n ${CONFINED:-} ]]; then
  # Debian's nodejs package is too old for the client. Node's own builds need only these two libraries besides libc.
  packages=(--package libstdc++6 --package libatomic1 --package dash)
  copies=(--copy "$(node -p process.execPath)=/usr/bin/node")
  for path in package.json sdk/typescript/{package.json,dist} node_modules/undici build/app; do copies+=(--copy "$path=/app/$path"); done
  "${PYTHON:-/usr/bin/python3}" -B examples/workload/oci_image.py build/workload/app "${packages[@]}" "${copies[@]}" \
    -- node /app/build/app/app.js >/dev/null
  ((EUID == 0)) || as_root=(sudo "--preserve-env=CONFINED,APP_PORT,DESK_PORT,APPROVALS_PORT")
fi
exec 9>&-
exec "${as_root[@]}" "$(command -v node)" build/app/demo.js "${1:-build/quick}/bin"

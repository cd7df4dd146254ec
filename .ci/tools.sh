# Installs what the checks need: npm packages, versions of Node, Debian packages, and other programs, which go into `$scratch`.

# set_up NODES PACKAGES: installs these versions of Node and Debian packages, and builds. A failure ends the script, since every later step would fail too.
set_up() {
  in_background step "install Debian packages" "install_packages $2"
  in_background step "install versions of Node" "install_nodes $1"
  step "install npm packages" install_npm_packages
  step "build" "$run build"
  wait
  finish_if_failed
  export SKIP_BUILD=1
}

# npm writes its own copy of the lock file last, so an installation that was interrupted is repeated.
install_npm_packages() {
  local installed=node_modules/.package-lock.json
  if [[ ! $installed -nt package-lock.json || ! $installed -nt package.json ]]; then npm ci; fi
}

as_root() {
  if [[ $(id -u) == 0 ]]; then "$@"; else sudo -n "$@"; fi
}

# install_packages PACKAGE...: installs those of Debian's packages that are missing.
install_packages() {
  local missing=() package
  for package in "$@"; do
    [[ $(dpkg-query --show --showformat '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] || missing+=("$package")
  done
  if ((${#missing[@]} == 0)); then return; fi
  if ! command -v apt-get >/dev/null; then
    echo "There is no apt-get. Install the counterparts of these packages of Debian yourself: ${missing[*]}"
    return
  fi
  as_root apt-get update -q
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "${missing[@]}"
}

# install_nodes VERSION...: Node's binaries are npm packages, one for each platform. "26" means the newest 26.x.
install_nodes() {
  local platform version
  platform="$(uname -s | tr '[:upper:]' '[:lower:]')-$(uname -m | sed -e s/x86_64/x64/ -e s/aarch64/arm64/)"
  if [[ $platform == darwin-arm64 ]]; then platform=bin-$platform; fi
  for version in "$@"; do
    npm install --silent --prefix "$scratch/node-$version" "node-$platform@$version"
    echo "Node $version: $(on_node "$version" node --version)"
  done
  echo "the other steps: $(node --version)"
}

# on_node VERSION COMMAND...: runs a command with that Node in front of all others.
on_node() {
  local places=("$scratch/node-$1"/node_modules/node-*/bin)
  if [[ ! -x ${places[0]}/node ]]; then
    echo "Node $1 is not installed"
    return 1
  fi
  PATH="${places[0]}:$PATH" "${@:2}"
}

# on_all_nodes COMMAND...: runs a command with the binaries of all versions of Node named in NODES.
on_all_nodes() {
  local version nodes=
  for version in "${versions[@]}"; do nodes+=:$(on_node "$version" sh -c 'command -v node'); done
  NODES=${nodes#:} "$@"
}

install_grpcurl() {
  if command -v micromamba >/dev/null; then micromamba create -q -y -p "$scratch/grpcurl" -c conda-forge grpcurl; fi
}

install_rclone() {
  if command -v micromamba >/dev/null; then micromamba create -q -y -p "$scratch/rclone" -c conda-forge rclone; fi
}

install_deployment_tools() {
  if [[ ! -e $scratch/deployment ]] && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$scratch/deployment" -c conda-forge kubernetes-helm docker-compose rclone actionlint
  fi
}

install_consul() {
  if command -v micromamba >/dev/null; then micromamba create -q -y -p "$scratch/consul" -c conda-forge consul; fi
}

# etcd 3.5 and NATS 2.10 come from Debian 13 through the machine's own mirror, and run on Debian 12 too.
install_etcd() {
  local folder="$scratch/etcd" mirror package
  if [[ -e $folder/installed ]]; then return; fi
  mkdir -p "$folder/lists/partial"
  cd "$folder"
  as_root apt-get update -q
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >sources.list
  local trixie=(-q -o "Dir::Etc::SourceList=$folder/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$folder/lists" -o "Dir::Cache=$folder")
  apt-get "${trixie[@]}" update
  apt-get "${trixie[@]}" download etcd-server etcd-client promtool nats-server
  for package in *.deb; do dpkg-deb --extract "$package" .; done
  touch installed
}

install_kubernetes() {
  install_etcd
  if [[ ! -e $scratch/kubernetes/bin/kube-apiserver ]] && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$scratch/kubernetes" -c conda-forge kubernetes-server=1.34 kubernetes-client=1.34
  fi
}

# The tools are unpacked instead of installed: Prometheus would start as a daemon, and another package may own /usr/bin/kubectl.
unpack_tools() {
  local tools=$1 package
  shift
  mkdir -p "$tools"
  if ! (cd "$tools" && apt-get download -q "$@"); then
    as_root apt-get update -q
    (cd "$tools" && apt-get download -q "$@")
  fi
  for package in "$tools"/*.deb; do dpkg-deb --extract "$package" "$tools"; done
}

with_prometheus() {
  command -v prometheus >/dev/null || unpack_tools "$scratch/prometheus" prometheus
  PATH="$PATH:$scratch/prometheus/usr/bin" "$@"
}

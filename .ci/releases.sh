# Finds the packed releases, and builds the missing ones from their commits.

# Each release with its commit, oldest first.
releases=(
  0.1.0:225e4cb781e7fb1dcec2d1e6a9b3127e954c065f
  0.2.0:839f934b7cf0671e812422af5c80bae9721c793f
  0.3.0:2621196698e8f9da93d18233ec020aa4ac484367
  0.4.0:b1f9269f22a684ff28e473af60f3574ae21664f5
  0.5.0:0ffb0f63d7e17761b8a9c27ee62a9f5808a7e3f9
)
newest_release=${releases[${#releases[@]} - 1]}

# has_releases FOLDER RELEASE...
has_releases() {
  local release
  for release in "${@:2}"; do [[ -f $1/nitrostate-${release%:*}.tgz ]] || return 1; done
}

# Names a folder with all releases in NITROSTATE_RELEASES, if there is one. Scenarios leave out their parts with a release otherwise.
find_releases() {
  local folder
  for folder in "${NITROSTATE_RELEASES:-}" "${root%/*}/shared/releases" "$state/releases"; do
    if has_releases "$folder" "${releases[@]}"; then
      export NITROSTATE_RELEASES=$folder
      return
    fi
  done
}
find_releases

# can_build_releases RELEASE...: a shallow clone, or a copy without its history, lacks the commits.
can_build_releases() {
  local release
  for release in "$@"; do
    has_releases "$state/releases" "$release" || git cat-file -e "${release#*:}" 2>/dev/null || return 1
  done
}
no_history='NITROSTATE_RELEASES lacks a packed release, and this clone lacks its commit; run "git fetch --unshallow"'

# build_releases RELEASE...: packs each release that is not in `$state/releases` yet.
build_releases() {
  local release sources packed
  if ! can_build_releases "$@"; then
    echo "$no_history"
    return 1
  fi
  mkdir -p "$state/releases"
  for release in "$@"; do
    if has_releases "$state/releases" "$release"; then continue; fi
    echo "building release ${release%:*} from commit ${release#*:}"
    sources=$(mktemp -d "$scratch/release.XXXXXX")
    git archive "${release#*:}" | tar -x -C "$sources"
    (cd "$sources" && npm ci --silent && npm run --silent build && npm pack --silent)
    # The scratch folder may be on another file system, and only a whole file may get the final name.
    packed=$state/releases/nitrostate-${release%:*}.tgz
    mv "$sources"/nitrostate-*.tgz "$packed.${sources##*.}"
    mv "$packed.${sources##*.}" "$packed"
    rm -rf "$sources"
  done
}

# with_release VERSION COMMAND...: runs a command that needs this packed release. VERSION may be `newest`.
with_release() {
  local one release=$newest_release
  for one in "${releases[@]}"; do
    if [[ ${one%:*} == "$1" ]]; then release=$one; fi
  done
  if has_releases "${NITROSTATE_RELEASES:-}" "$release"; then
    "${@:2}"
  elif can_build_releases "$release"; then
    build_releases "$release"
    NITROSTATE_RELEASES=$state/releases "${@:2}"
  else
    echo "left out: $no_history"
  fi
}

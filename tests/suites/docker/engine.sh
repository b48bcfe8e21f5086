#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# engine.sh up|down: a Docker engine of the tests' own, as root, on a machine that has none and whose iptables nobody
# else uses. Everything lies under $DOCKER_DIR. No registry is needed: the base image is made of Debian's packages.
# The engine is the dockerd in PATH. $DOCKER_DAEMON_JSON is its configuration, if that is set.
set -euo pipefail

home=${DOCKER_DIR:-/tmp/ottla-docker}
export DOCKER_HOST=unix://$home/docker.sock
base=debian:bookworm-slim
base_files=${XDG_CACHE_HOME:-$HOME/.cache}/ottla/bookworm.tar

answers() { docker info >/dev/null 2>&1; }

start_engine() {
    mkdir -p "$home"
    umount "$home/exec/netns/default" 2>/dev/null || true  # Left by an engine that was killed.
    rm -f "$home/dockerd.pid"
    echo "${DOCKER_DAEMON_JSON:-"{}"}" >"$home/daemon.json"
    # With $DOCKER_PROXY, each request for a registry on another machine goes there instead.
    HTTP_PROXY=${DOCKER_PROXY:-} HTTPS_PROXY=${DOCKER_PROXY:-} NO_PROXY='' no_proxy='' \
        setsid dockerd --config-file "$home/daemon.json" --data-root "$home/data" --exec-root "$home/exec" \
        --pidfile "$home/dockerd.pid" -H "$DOCKER_HOST" >"$home/dockerd.log" 2>&1 </dev/null &
    while kill -0 $! 2>/dev/null; do
        if answers; then return; fi
        sleep 0.1
    done
    tail -20 "$home/dockerd.log" >&2
    return 1
}

# From the mirror that this machine's apt uses.
make_base_files() {
    local mirror
    rm -rf "$home/rootfs"
    mirror=$(apt-get indextargets --format '$(REPO_URI) $(RELEASE)' 'Created-By: Packages' |
        awk '$2 == "bookworm" { print $1; exit }')
    debootstrap --variant=minbase bookworm "$home/rootfs" "$mirror" >"$home/debootstrap.log" 2>&1
    rm -rf "$home"/rootfs/var/cache/apt/archives/*.deb "$home"/rootfs/var/lib/apt/lists/*
    mkdir -p "$(dirname "$base_files")"
    tar -C "$home/rootfs" -cf "$base_files.new" .
    mv "$base_files.new" "$base_files"
    rm -rf "$home/rootfs"
}

# The files are kept for a day, because a suite may start several engines.
make_base() {
    [[ -n $(find "$base_files" -mtime 0 2>/dev/null) ]] || make_base_files
    docker import -c 'CMD ["bash"]' - "$base" <"$base_files" >/dev/null
}

up() {
    answers || start_engine
    docker image inspect "$base" >/dev/null 2>&1 || make_base
}

down() {
    local pid mount link table
    if answers; then
        docker ps -aq | xargs -r docker rm -f >/dev/null
        docker network prune -f >/dev/null
    fi
    pid=$(cat "$home/dockerd.pid" 2>/dev/null || true)
    if [[ -n $pid && $(cat "/proc/$pid/comm" 2>/dev/null) == dockerd ]]; then
        kill "$pid"
        while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
    fi
    awk -v home="$home/" 'index($2, home) == 1 { print $2 }' /proc/mounts | sort -r |
        while read -r mount; do umount "$mount"; done
    rm -rf "$home"
    for link in $(ip -o link | grep -oE '(docker0|br-[0-9a-f]{12})' | sort -u); do ip link del "$link"; done
    iptables -P FORWARD ACCEPT
    for table in filter nat; do iptables -t $table -F; iptables -t $table -X; done
}

"$@"

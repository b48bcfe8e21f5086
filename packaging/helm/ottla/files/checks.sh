#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# checks.sh stop|change|test: what the chart checks before a pod stops, before an upgrade or a rollback, and for `helm test`.
#
# Kubernetes restarts pods from the highest ordinal down, and waits only for those above the one that it stops. So a
# restart is unsafe exactly if a pod with a lower ordinal is not ready.
set -uo pipefail
trap 'exit 143' TERM  # Process 1 ignores a signal that it has no handler for.

name=${POD_NAME%-*}

responds() { curl --noproxy '*' --silent --fail --max-time 3 --output /dev/null "http://$1:9644/health/$2"; }
is_ready() { responds "$name-$1.$POD_DOMAIN" ready; }
refuse() {
    echo "refused: $*"
    # Helm leaves a rollback pending when its hook fails, and then takes no upgrade.
    ((FORMER_REPLICAS > 0)) ||
        echo "To end a pending rollback, roll back to the revision that \`helm history\` shows as deployed, with --no-hooks."
    exit 1
}

# admin WORD...: runs a command against the controllers' pods.
admin() {
    ottla "$@" --command-config /mnt/shared/config/node-client.properties --timeout-ms 15000 \
        --bootstrap-server "$(seq -s , -f "$name-%g.$POD_DOMAIN:9095" 0 $((CONTROLLERS - 1)))"
}

lower_pods_are_ready() {
    local other
    for ((other = 0; other < ${POD_NAME##*-}; ++other)); do is_ready $other || return; done
}

# This also covers what Helm does not see: `kubectl rollout restart`, `helm template`, and a pod that fails in an update.
stop() {
    # A node that is not in sync protects nothing, and without its Service the release has been uninstalled.
    while ((SECONDS < MAX_WAIT_SECONDS)) && ! lower_pods_are_ready && responds 127.0.0.1 'ready?for=container' &&
        getent hosts "$POD_DOMAIN" >/dev/null; do
        ((SECONDS > 5)) || echo "this pod stops once the pods before it are ready, or in $MAX_WAIT_SECONDS s" >/proc/1/fd/2
        sleep 3
    done
    # Pods that are deleted together must still find each other ready.
    sleep 2
}

# Prints the first pod that is not ready, if a later one is.
find_gap() {
    local ordinal gap=
    for ((ordinal = 0; ordinal < REPLICAS; ++ordinal)); do
        if ! is_ready $ordinal; then gap=${gap:-$name-$ordinal}; elif [[ -n $gap ]]; then echo "$gap"; return; fi
    done
}

check_removed_brokers() {
    local brokers id state replicas
    if ! brokers=$(admin broker list --output json); then
        ((FORMER_REPLICAS <= REPLICAS)) || refuse "the cluster does not say whether the brokers from $REPLICAS on are empty"
        return
    fi
    while read -r id state replicas; do
        [[ $id -ge $REPLICAS && $replicas -gt 0 && ($state != fenced || $id -lt $FORMER_REPLICAS) ]] || continue
        refuse "replicas=$REPLICAS removes broker $id, which has $replicas replicas. If you did not mean to lower it, add" \
            "--reuse-values. Otherwise first run: ottla broker decommission $id --execute"
    done < <(tr -d ' \n"' <<<"$brokers" | grep -o '{[^}]*}' |
        sed -E 's/.*broker:([0-9]+),state:([a-z]+),.*,replicas:([0-9]+),.*/\1 \2 \3/')
}

# A node only warns of an unknown setting. One that the release already has must not block its upgrades.
check_new_settings() {
    local key state rest
    while read -r key state rest; do
        [[ $state == unknown && "${NEW_SETTINGS-} " == *" $key "* ]] || continue
        refuse "config: $key is not a broker setting, and would be ignored$(grep -o ' did you mean .*' <<<" $rest" | sed 's/^/;/')"
    done </tmp/settings
}

change() {
    local gap denied
    [[ ! -v FORMER_VOLUME_BYTES || $FORMER_VOLUME_BYTES == "$VOLUME_BYTES" ]] ||
        refuse "that revision has another persistence.size, which Kubernetes would reject. Upgrade to its other values instead"
    bash -c "$START_SCRIPT" start.sh check 2>/tmp/check.log >/tmp/settings ||
        refuse "the new settings are invalid: $(tail -n 1 /tmp/check.log)"
    check_new_settings
    grep warning: /tmp/check.log
    # The first pod with such a certificate becomes ready, because the others do not need to connect to it yet.
    if ((REPLICAS > 1)) && denied=$(grep -m 1 'other nodes deny it' /tmp/check.log); then
        refuse "tls.secretName or tls.nodePrincipal is wrong: ${denied#*warning: }"
    fi
    check_removed_brokers
    [[ $WAITS_FOR_PODS == true ]] || return 0
    # In a rolling update all pods are ready for a moment between two restarts, so one look is not enough after a wait.
    while gap=$(find_gap) && [[ -n $gap ]]; do
        echo "waiting for $gap to be ready"
        while [[ -n $(find_gap) ]]; do
            ((SECONDS < 200)) || refuse "$gap is not ready, and this would stop a second pod. --no-hooks skips this check"
            sleep 2
        done
        sleep 10
    done
}

test_release() {
    bash -c "$START_SCRIPT" start.sh check >/dev/null 2>&1
    nc -z -w 10 "$name.${POD_DOMAIN#*.}" 9092 || { echo "the Service $name leads to no broker"; exit 1; }
    admin cluster health
}

case $1 in
    stop) stop ;;
    change) change ;;
    test) test_release ;;
esac

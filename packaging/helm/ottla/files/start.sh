#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Starts the node of one pod. It adds to the settings what depends on the pod's ordinal and on its Secrets.
# `start.sh check` only checks them. Pods of an earlier chart run this script too, if they restart during an upgrade.
set -euo pipefail
trap 'exit 143' TERM  # Process 1 ignores a signal that it has no handler for.

ordinal=${POD_NAME##*-}
host=$POD_NAME.$POD_DOMAIN
roles=broker
listeners=CLIENT://:9092,INTERNAL://:9095
advertised=CLIENT://$host:9092,INTERNAL://$host:9095

printf '%s\n' "${SERVER_PROPERTIES-$(</mnt/shared/config/server.properties)}" >/tmp/server.properties

if [[ -v EXTERNAL_ADDRESSES && -v HOST_IP ]]; then
    read -ra addresses <<<"$EXTERNAL_ADDRESSES"
    address=${addresses[ordinal]}
    if [[ $address == :* && $HOST_IP == *:* ]]; then address=[$HOST_IP]$address; fi
    if [[ $address == :* ]]; then address=$HOST_IP$address; fi
    listeners+=,EXTERNAL://:9094
    advertised+=,EXTERNAL://$address
fi
if (( ordinal < CONTROLLERS )); then
    roles+=,controller
    listeners+=,CONTROLLER://:9093
    advertised+=,CONTROLLER://$host:9093
fi

[[ ! -s /tmp/zone ]] || ZONE=$(</tmp/zone)
if [[ -n ${ZONE:-} ]]; then
    export KAFKA_BROKER_RACK=$ZONE
elif [[ -v ZONE ]]; then
    echo "this pod's zone is unknown, so it has no broker.rack; before Kubernetes 1.35, set rack.kubectlImage" >&2
fi

# The broker reads the key and the certificate from one file, and notices when that changes.
update_keystore() {
    local pem
    pem=$(</etc/ottla/tls/tls.key)$'\n'$(</etc/ottla/tls/tls.crt)
    [[ $pem != "${keystore:-}" ]] || return 0
    (umask 077; printf '%s\n' "$pem" >/tmp/keystore.pem) && keystore=$pem
}

serves() { (: <>/dev/tcp/127.0.0.1/9095) 2>/dev/null; }
admin() { ottla "$@" --bootstrap-server "$host:9095" --command-config /mnt/shared/config/node-client.properties; }

# store_min_isr SETTING brokers|topic [NAME]: the cluster stores a minimum ISR when it or an internal topic is created,
# and that wins over the file. Each new value of the chart is stored once, so a restart keeps an operator's change.
store_min_isr() {
    local variable=KAFKA_${1//./_} applied=/var/lib/kafka/data/chart.$1 value topics
    variable=${variable^^}
    value=${!variable:-$(sed -n "s/^$1=//p" /tmp/server.properties)}
    [[ -n $value && $value != "$(cat "$applied" 2>/dev/null)" ]] || return 0
    topics=$(admin topic list) || return
    if [[ $2 == brokers ]] || grep -q "^$3 " <<<"$topics"; then
        admin config alter "${@:2}" --set "min.insync.replicas=$value" || return
        echo "the chart has stored min.insync.replicas=$value for ${*:2}" >&2
    fi
    echo "$value" >"$applied"
}

store_settings() {
    until serves; do sleep 0.2; done
    until store_min_isr min.insync.replicas brokers &&
        store_min_isr transaction.state.log.min.isr topic __transaction_state &&
        store_min_isr share.coordinator.state.topic.min.isr topic __share_group_state; do sleep 2; done
}

# Sets the users whose password has changed since the last call. It fails until the node serves.
declare -A passwords
update_users() {
    local file user
    serves || return
    for file in /etc/ottla/users/*; do
        user=${file##*/}
        [[ -s $file && $(<"$file") != "${passwords[$user]:-}" ]] || continue
        local password; password=$(<"$file")
        admin user set "$user" <<<"$password" && passwords[$user]=$password
    done
    return 0
}

follow_secrets() {
    while :; do
        [[ ! -d /etc/ottla/tls ]] || update_keystore || true
        if [[ ! -d /etc/ottla/users ]] || update_users; then sleep 5; else sleep 0.2; fi
    done
}

# Versions before 0.6 lead as soon as they are in sync, while DNS still has the pod's old address. They do not record that
# address either, so a newer version cannot tell that it has changed. In both cases the whole node waits. An old chart leaves
# the file in place after a rollback, so each upgrade from such a chart has a number.
wait_for_dns() {
    local recorded=/var/lib/kafka/data/chart.records.address is_old=false
    [[ $(ottla version) != 'ottla 0.'[0-5].* ]] || { is_old=true; rm -f $recorded; }
    [[ ! -v UPGRADE_FROM_OLD_CHART ]] || grep -qsx "$UPGRADE_FROM_OLD_CHART" $recorded || rm -f $recorded
    if ((${START_DELAY_SECONDS:-0} > 0)) && [[ $is_old == true || (! -e $recorded && -d /var/lib/kafka/data/logs) ]]; then
        echo "waiting $START_DELAY_SECONDS s until clients and the other pods have this pod's new address" >&2
        sleep "$START_DELAY_SECONDS" & wait $!
    fi
    $is_old || echo "${UPGRADE_FROM_OLD_CHART-}" >$recorded
}

[[ ! -d /etc/ottla/tls ]] || update_keystore
# The data is in a folder of the volume, beside its lost+found.
node=(/tmp/server.properties --override "node.id=$ordinal" --override "process.roles=$roles"
    --override "listeners=$listeners" --override "advertised.listeners=$advertised"
    --override log.dirs=/var/lib/kafka/data/logs)
[[ ${1-} != check ]] || exec ottla config check "${node[@]}"

# In a new pod only, because /tmp outlasts the container.
if [[ ! -e /tmp/checks.sh ]]; then
    wait_for_dns
    cat /mnt/shared/config/checks.sh >/tmp/checks.sh
fi
if [[ -d /etc/ottla/tls || -d /etc/ottla/users ]]; then follow_secrets & fi
# An update reaches pod 0 last, when the others are in sync.
if (( ordinal == 0 )); then store_settings & fi

if [[ -v RESTORE_BROKERS ]]; then
    read -ra options <<<"${RESTORE_OPTIONS-}"
    # Like `ottla start`, it reads this file without the image's rules.
    env -u OTTLA_CONTAINER ottla restore "${node[@]}" --brokers "$RESTORE_BROKERS" --ignore-formatted "${options[@]}"
fi
if [[ -v RECOVER_QUORUM && $roles == *controller* ]]; then
    # The operator puts a broker's metadata into `copy` to compare it, or into `use` to choose it.
    copies=()
    [[ ! -d /var/lib/kafka/data/copy ]] || copies+=(--from /var/lib/kafka/data/copy)
    [[ ! -d /var/lib/kafka/data/use ]] || copies+=(--use /var/lib/kafka/data/use --accept-loss)
    env -u OTTLA_CONTAINER ottla quorum recover "${node[@]}" "${copies[@]}" --execute
    # A later start must not go back to them.
    for path in /var/lib/kafka/data/{copy,use}; do [[ ! -d $path ]] || mv "$path" "$path.$EPOCHSECONDS"; done
fi
exec ottla start "${node[@]}"

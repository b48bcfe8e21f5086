// SPDX-License-Identifier: Apache-2.0
// Broker settings: listeners and connections.
#include "base/settings/network.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kNetworkRows[] = {
    {kAdminListener, string, "127.0.0.1:9644", "", kStatic,
     "Where this node answers /health/live, /health/ready and /metrics over HTTP, as "
     "host:port; "
     "empty: nowhere. "
     "Anybody who reaches it may read them."},
    {kAdvertisedListeners, list, kUnset, "", kStatic,
     "What clients are told to connect to; unset: the machine's name, or, for a node that is "
     "alone "
     "and has no TLS there, the address that the client dialled."},
    {kConnectionsMaxIdleMs, int64, "600000", "", kStatic,
     "A connection silent for this long is closed."},
    {kControllerListenerNames, list, "", "", kStatic,
     "Listeners of `listeners` on which this node's controller is asked, by other nodes and by "
     "tools."},
    {kInterBrokerListenerName, string, kUnset, "", kStatic,
     "Listener on which brokers reach each other."},
    {kListenerSecurityProtocolMap, string,
     "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT", "", kPerBroker,
     "Listener name to security protocol."},
    {kListeners, list, "PLAINTEXT://:9092", "", kPerBroker,
     "Addresses to listen on, NAME://host:port; an empty host is every interface."},
    {kMaxConnectionCreationRate, int32, "2147483647", "0..", kDynamic,
     "New connections a second; more wait to be accepted."},
    {kMaxConnections, int32, "2147483647", "0..", kDynamic,
     "Connections to the broker; more wait to be accepted."},
    {kMaxConnectionsPerIp, int32, "2147483647", "0..", kDynamic,
     "Connections from one address; more are closed."},
    {kMaxConnectionsPerIpOverrides, string, "", "", kDynamic,
     "Addresses with limits of their own, address:limit."},
    {kSecurityInterBrokerProtocol, string, "PLAINTEXT", "PLAINTEXT|SSL|SASL_PLAINTEXT|SASL_SSL",
     kStatic, "Protocol between brokers, where no listener is named for them."},
    {kSocketConnectionSetupTimeoutMaxMs, int64, "30000", "", kStatic,
     "The limit up to which socket.connection.setup.timeout.ms doubles while attempts time "
     "out."},
    {kSocketConnectionSetupTimeoutMs, int64, "10000", "", kStatic,
     "How long a node may take to connect to another one: DNS, TCP, TLS and SASL together."},
    {kSocketListenBacklogSize, int32, "50", "1..", kStatic,
     "Connections that may wait to be accepted."},
    {"socket.receive.buffer.bytes", int32, "102400", "", kStatic, {}},
    {kSocketRequestMaxBytes, int32, "104857600", "1..", kStatic,
     "Largest request; a larger one closes the connection."},
    {"socket.send.buffer.bytes", int32, "102400", "", kStatic, {}},
};

}  // namespace

std::span<const Setting> network_rows() { return kNetworkRows; }

}  // namespace ottla::setting

// SPDX-License-Identifier: Apache-2.0
// Broker settings: listeners and connections.
#include "base/settings/network.h"

#include "base/settings/startup.h"
#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kNetworkRows[] = {
    {kAdminListener, string, "127.0.0.1:9644", "", kStatic,
     "The host:port on which this node serves /health/live, /health/ready and /metrics over HTTP "
     "without authentication, and the web console; empty disables it."},
    {kAdvertisedListeners, list, kUnset, "", kStatic,
     "The addresses that clients are told to connect to. If unset, the host name is advertised; a "
     "single node advertises, on listeners without TLS, the address that the client connected to."},
    {kConnectionsMaxIdleMs, int64, "600000", "", kStatic,
     "A connection is closed after being idle for this long."},
    {kControllerListenerNames, list, "", "", kStatic,
     "The names of the listeners on which the controller accepts requests from other nodes and "
     "tools."},
    {kInterBrokerListenerName, string, kUnset, "", kStatic,
     "The listener used for communication between brokers."},
    {kListenerSecurityProtocolMap, string,
     "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT", "", kPerBroker,
     "Maps listener names to security protocols."},
    {kListeners, list, "PLAINTEXT://:9092", "", kPerBroker,
     "The addresses to listen on, as NAME://host:port; an empty host means all interfaces."},
    {kMaxConnectionCreationRate, int32, "2147483647", "0..", kDynamic,
     "The maximum number of new connections per second; further ones wait to be accepted."},
    {kMaxConnections, int32, "2147483647", "0..", kDynamic,
     "The maximum number of connections to the broker; further ones wait to be accepted."},
    {kMaxConnectionsPerIp, int32, "2147483647", "0..", kDynamic,
     "The maximum number of connections from one IP address; further ones are closed."},
    {kMaxConnectionsPerIpOverrides, string, "", "", kDynamic,
     "Overrides of max.connections.per.ip, as a list of address:limit."},
    {kOttlaDialledListeners, list, "", "", kStatic,
     "The listeners on which a single node without TLS advertises the address that the client "
     "connected to, although advertised.listeners is set."},
    {kSecurityInterBrokerProtocol, string, "PLAINTEXT", "PLAINTEXT|SSL|SASL_PLAINTEXT|SASL_SSL",
     kStatic,
     "The security protocol between brokers, used if inter.broker.listener.name is not "
     "set."},
    {kSocketConnectionSetupTimeoutMaxMs, int64, "30000", "", kStatic,
     "The limit up to which socket.connection.setup.timeout.ms doubles while attempts time "
     "out."},
    {kSocketConnectionSetupTimeoutMs, int64, "10000", "", kStatic,
     "How long a node may take to connect to another one: DNS, TCP, TLS and SASL together."},
    {kSocketListenBacklogSize, int32, "50", "1..", kStatic,
     "The maximum number of connections waiting to be accepted."},
    {kSocketReceiveBufferBytes, int32, "102400", "", kStatic,
     "The SO_RCVBUF of accepted connections, limited by net.core.rmem_max. "
     "Unless it is set to a positive value, the kernel adapts the buffer to each connection."},
    {kSocketRequestMaxBytes, int32, "104857600", "1..", kStatic,
     "The maximum request size; a larger request closes the connection."},
    {kSocketSendBufferBytes, int32, "102400", "", kStatic,
     "The SO_SNDBUF of accepted connections, limited by net.core.wmem_max. "
     "Unless it is set to a positive value, the kernel adapts the buffer to each connection."},
};

}  // namespace

std::span<const Setting> network_rows() { return kNetworkRows; }

}  // namespace ottla::setting

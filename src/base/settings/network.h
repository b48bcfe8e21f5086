// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in network.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr TextKey kAdminListener{"admin.listener"};
inline constexpr ListKey kAdvertisedListeners{"advertised.listeners"};
inline constexpr NumberKey kConnectionsMaxIdleMs{"connections.max.idle.ms"};
inline constexpr ListKey kControllerListenerNames{"controller.listener.names"};
inline constexpr TextKey kInterBrokerListenerName{"inter.broker.listener.name"};
inline constexpr TextKey kListenerSecurityProtocolMap{"listener.security.protocol.map"};
inline constexpr ListKey kListeners{"listeners"};
inline constexpr NumberKey kMaxConnectionCreationRate{"max.connection.creation.rate"};
inline constexpr NumberKey kMaxConnections{"max.connections"};
inline constexpr NumberKey kMaxConnectionsPerIp{"max.connections.per.ip"};
inline constexpr TextKey kMaxConnectionsPerIpOverrides{"max.connections.per.ip.overrides"};
inline constexpr TextKey kSecurityInterBrokerProtocol{"security.inter.broker.protocol"};
inline constexpr NumberKey kSocketConnectionSetupTimeoutMaxMs{
    "socket.connection.setup.timeout.max.ms"};
inline constexpr NumberKey kSocketConnectionSetupTimeoutMs{"socket.connection.setup.timeout.ms"};
inline constexpr NumberKey kSocketListenBacklogSize{"socket.listen.backlog.size"};
inline constexpr NumberKey kSocketReceiveBufferBytes{"socket.receive.buffer.bytes"};
inline constexpr NumberKey kSocketRequestMaxBytes{"socket.request.max.bytes"};
inline constexpr NumberKey kSocketSendBufferBytes{"socket.send.buffer.bytes"};

}  // namespace ottla::setting

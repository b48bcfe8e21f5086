// SPDX-License-Identifier: Apache-2.0
// ReceiveWindow: how much a peer can send that has not been read. A Stream over a socket is also a ReceiveWindow,
// because the kernel grows its buffer to many megabytes.
#pragma once

namespace ottla {

class ReceiveWindow {
public:
    /// Lasts as long as the connection. A size that the operator has configured is kept.
    virtual void limit_receive_window(int bytes) = 0;

protected:
    ~ReceiveWindow() = default;
};

}  // namespace ottla

// SPDX-License-Identifier: Apache-2.0
// ControllerStates: the real controller as a graph. A node is a metadata image with three brokers and one partition; an
// edge is a decision of controller::Controller. Equal images get one number and every decision is made once, so the
// search handles numbers instead of images.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "controller/controller.h"
#include "replication/replica_set.h"

namespace ottla::search {

inline constexpr int32_t kBrokers = 3;
using ImageId = uint32_t;

struct Image {
    metadata::ImagePtr metadata;
    metadata::Partition partition;
    /// What a broker makes of the image.
    replication::Leadership leadership;
    int32_t min_isr = 1;

    [[nodiscard]] const metadata::Broker& broker(int32_t id) const {
        return *metadata->broker(BrokerId{id});
    }
};

/// Something that reaches the controller, other than AlterPartition.
struct Event {
    enum class Kind : uint8_t {
        fence,
        unfence,
        restart,            ///< the broker has all its records
        restart_unclean,    ///< it cannot name its previous epoch
        lose_directory,     ///< a heartbeat reports the replica's directory as offline
        replace_directory,  ///< an unclean restart with a new directory in place of the lost one
        assign_directory,   ///< the replica is in the broker's first directory
        set_min_isr,        ///< to `value`
        reassign,           ///< to the brokers in the bit mask `value`; 0 cancels
    };
    Kind kind = Kind::fence;
    int32_t value = 0;  ///< a broker id, unless said otherwise
    auto operator<=>(const Event&) const = default;
};
[[nodiscard]] std::string to_string(const Event& event);

class ControllerStates {
public:
    struct Altered {
        ImageId image = 0;
        replication::IsrResponse response;
    };

    explicit ControllerStates(TestFaults faults);

    /// All three brokers are active, and the first of `replicas` leads.
    ImageId create(const std::vector<int32_t>& replicas, int32_t min_isr);
    /// `from` if the controller refuses the event or changes nothing.
    ImageId after(ImageId from, Event event);
    /// `number` identifies `proposal`, whose sender is `leader` with that broker epoch.
    Altered alter(ImageId from,
                  uint32_t number,
                  replication::IsrMember leader,
                  const replication::IsrProposal& proposal);

    [[nodiscard]] const Image& operator[](ImageId id) const { return images_[id]; }
    [[nodiscard]] std::string describe(ImageId id) const;
    [[nodiscard]] size_t size() const { return images_.size(); }

private:
    using Records = std::vector<protocol::MetadataRecord>;

    void load(ImageId id);
    [[nodiscard]] Records decide(const Image& image, Event event) const;
    [[nodiscard]] Records heartbeat(const metadata::Broker& broker, Event::Kind kind) const;
    [[nodiscard]] Records registration(int32_t id, Event::Kind kind) const;
    void replay(const Records& records);
    ImageId intern();

    controller::Controller controller_;
    std::deque<Image> images_;
    std::map<std::string, ImageId> ids_;
    std::map<std::string, replication::ActiveBrokersPtr> active_;
    std::vector<std::map<Event, ImageId>> edges_;
    std::vector<std::map<uint32_t, Altered>> alterations_;
};

}  // namespace ottla::search

// SPDX-License-Identifier: Apache-2.0
// The records that describe an image, one at a time. A list of them all can be larger than the
// image itself.
// pure
#pragma once

#include <utility>

#include "metadata/image.h"
#include "protocol/metadata_records.h"

namespace ottla::metadata {

class RecordVisitor {
public:
    virtual ~RecordVisitor() = default;
    virtual void operator()(protocol::MetadataRecord record) const = 0;
};

/// In the order of Kafka's snapshots.
void visit_records(const MetadataImage& image, const RecordVisitor& visit);

template <class Function>
void for_each_record(const MetadataImage& image, const Function& function) {
    class Visitor final : public RecordVisitor {
    public:
        explicit Visitor(const Function& target) : target_(target) {}
        void operator()(protocol::MetadataRecord record) const override {
            target_(std::move(record));
        }

    private:
        const Function& target_;
    };
    visit_records(image, Visitor(function));
}

}  // namespace ottla::metadata

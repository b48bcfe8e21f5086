// SPDX-License-Identifier: Apache-2.0
#include "shard/metadata_view.h"

#include "base/settings/transactions.h"
#include "config/node_facts.h"

namespace ottla::broker {

Task<Status> SettingsWatcher::check_settings(Settings /*proposed*/) { co_return Status(); }

MetadataView::MetadataView(Runtime& runtime, const NodeFacts& node)
    : runtime_(runtime),
      node_(node),
      image_(std::make_shared<const metadata::MetadataImage>()),
      effective_(std::make_shared<const metadata::EffectiveSettings>(node.settings, node.id)),
      access_(node.settings),
      changed_(runtime) {}

void MetadataView::apply(metadata::ImagePtr image, metadata::EffectiveSettingsPtr effective) {
    CHECK(image->end >= image_->end, "a shard's view of the cluster does not go back");
    image_ = std::move(image);
    if (effective != effective_) {
        effective_ = std::move(effective);
        verifies_transactions_ =
            settings().flag(setting::kTransactionPartitionVerificationEnable) &&
            !node_.faults.planted("admit-unasked");
        for (SettingsWatcher* watcher : watchers_) watcher->settings_changed(settings());
    }
    access_.follow(*image_);
}

Task<Status> MetadataView::check_settings(Settings proposed) {
    for (SettingsWatcher* watcher : watchers_) {
        CO_TRY_STATUS(co_await watcher->check_settings(proposed));
    }
    co_return Status();
}

Task<Status> MetadataView::wait_for_image(Offset end, Instant deadline) {
    while (image_->end < end) {
        auto wait = changed_.wait();
        auto timed = with_deadline(runtime_, wait, deadline);
        CO_TRY_STATUS(co_await timed);
    }
    co_return Status();
}

}  // namespace ottla::broker

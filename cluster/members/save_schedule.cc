#include "cluster/members/save_schedule.h"

namespace causeway::node {
namespace {

// The state is saved, and the log compacted up to it, after this many entries or this time.
constexpr std::uint64_t kSaveEntries = 256;
constexpr MonoMs kSaveMs = 60'000;
// Changed documents are saved at once, but a stream of changes no more often than this.
constexpr MonoMs kSaveDocumentsMs = 1'000;

}  // namespace

SaveSchedule::SaveSchedule(const control::Model& saved)
    : has_cluster_(!saved.cluster_id.empty()),
      level_required_(saved.level_required),
      documents_revision_(saved.documents_revision) {}

void SaveSchedule::on_applied(MonoMs now) { changed_at_ = changed_at_ == 0 ? now : changed_at_; }

void SaveSchedule::on_saving(const control::Model& model, MonoMs now) {
    const MonoMs due_at = model.documents_revision == documents_revision_ ? documents_due_at_
                                                                          : now + kSaveDocumentsMs;
    *this = SaveSchedule(model);
    documents_due_at_ = due_at;
}

bool SaveSchedule::is_due(const control::Model& model, Index saved, MonoMs now) const {
    // A new cluster is saved at once, so that a restarted node need not wait to learn of it.
    const bool first = !has_cluster_ && !model.cluster_id.empty();
    // A newly required level is saved at once, because that keeps older programs from starting.
    const bool raised = model.level_required > level_required_;
    // A node that starts without a leader goes by the saved tokens, products and bans.
    const bool documents =
        model.documents_revision != documents_revision_ && now >= documents_due_at_;
    const bool many = model.applied.value() >= saved.value() + kSaveEntries;
    const bool old = changed_at_ != 0 && now - changed_at_ >= kSaveMs;
    return model.applied > saved && (first || raised || documents || many || old);
}

}  // namespace causeway::node

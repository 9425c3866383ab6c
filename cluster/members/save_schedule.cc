#include "cluster/members/save_schedule.h"

namespace causeway::node {
namespace {

// The state is saved, and the log compacted up to it, after this many entries or this time.
constexpr std::uint64_t kSaveAfterEntries = 256;
constexpr MonoMs kSaveAfterMs = 60'000;
// Changed documents are saved at once, but a stream of changes no more often than this.
constexpr MonoMs kDocumentsSaveIntervalMs = 1'000;

}  // namespace

ControlStateSaveSchedule::ControlStateSaveSchedule(const control::Model& saved)
    : saved_state_has_cluster_(!saved.cluster_id.empty()),
      required_level_on_disk_(saved.level_required),
      saved_documents_revision_(saved.documents_revision) {}

void ControlStateSaveSchedule::on_applied(MonoMs now) {
    first_unsaved_change_at_ = first_unsaved_change_at_ == 0 ? now : first_unsaved_change_at_;
}

void ControlStateSaveSchedule::on_saving(const control::Model& model, MonoMs now) {
    const MonoMs due_at = model.documents_revision == saved_documents_revision_
                              ? next_documents_save_at_
                              : now + kDocumentsSaveIntervalMs;
    *this = ControlStateSaveSchedule(model);
    next_documents_save_at_ = due_at;
}

bool ControlStateSaveSchedule::is_due(const control::Model& model, Index saved, MonoMs now) const {
    // A new cluster is saved at once, so that a restarted node need not wait to learn of it.
    const bool first = !saved_state_has_cluster_ && !model.cluster_id.empty();
    // A newly required level is saved at once, because that keeps older programs from starting.
    const bool raised = model.level_required > required_level_on_disk_;
    // A node that starts without a leader goes by the saved tokens, products and bans.
    const bool documents =
        model.documents_revision != saved_documents_revision_ && now >= next_documents_save_at_;
    const bool many = model.applied.value() >= saved.value() + kSaveAfterEntries;
    const bool old =
        first_unsaved_change_at_ != 0 && now - first_unsaved_change_at_ >= kSaveAfterMs;
    return model.applied > saved && (first || raised || documents || many || old);
}

}  // namespace causeway::node

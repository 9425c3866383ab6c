// Decides when a replica of the control group saves its applied state, apart from the changes that
// ControlGroup saves in the same turn. Pure.
#pragma once

#include <cstdint>

#include "cluster/control/model.h"
#include "core/base/time.h"

namespace causeway::node {

class ControlStateSaveSchedule {
public:
    ControlStateSaveSchedule() = default;
    // `saved` is what the disk holds.
    explicit ControlStateSaveSchedule(const control::Model& saved);

    void on_applied(MonoMs now);
    void on_saving(const control::Model& model, MonoMs now);
    // Returns whether `model` should be saved now. `saved` is the applied index on the disk.
    [[nodiscard]] bool is_due(const control::Model& model, Index saved, MonoMs now) const;

private:
    bool saved_state_has_cluster_ = false;
    std::uint32_t required_level_on_disk_ = 0;
    std::uint64_t saved_documents_revision_ = 0;

    MonoMs first_unsaved_change_at_ = 0;  // 0: all are saved
    MonoMs next_documents_save_at_ = 0;
};

}  // namespace causeway::node

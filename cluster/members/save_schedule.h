// When a replica of the control group saves what it has applied, apart from the changes that
// ControlGroup saves in the same turn. Pure.
#pragma once

#include <cstdint>

#include "cluster/control/model.h"
#include "core/base/time.h"

namespace causeway::node {

class SaveSchedule {
public:
    SaveSchedule() = default;
    // `saved` is what the disk holds.
    explicit SaveSchedule(const control::Model& saved);

    // Effect: an entry was applied.
    void on_applied(MonoMs now);
    // Effect: `model` is given to the disk.
    void on_saving(const control::Model& model, MonoMs now);
    // `saved` is the index up to which the disk holds `model`.
    [[nodiscard]] bool is_due(const control::Model& model, Index saved, MonoMs now) const;

private:
    // Of the image that was last given to the disk.
    bool has_cluster_ = false;
    std::uint32_t level_required_ = 0;
    std::uint64_t documents_revision_ = 0;

    MonoMs changed_at_ = 0;  // 0: everything is saved
    MonoMs documents_due_at_ = 0;
};

}  // namespace causeway::node

// The runtime's part in format levels: the mark in the data directory, and what becomes of a
// program that is too old (docs/formats/levels.md).
#include <utility>

#include "cluster/members/level_mark.h"
#include "cluster/members/whole_file.h"
#include "cluster/node/runtime.h"

namespace causeway::node {

Result<> Node::Runtime::open_level_mark() {
    const auto text = read_whole(*files_, kLevelMarkFile);
    if (!text) {
        return tl::unexpected(text.error());
    }
    if (*text) {
        const auto level = check_level_mark(**text, options_.data_dir, options_.level);
        if (!level) {
            return refuse(OpenFault::kConfiguration, level.error().message);
        }
        mark_.level = *level;
    }
    return {};
}

// The program was put back between the look at all programs and the command that required more.
void Node::Runtime::end_if_too_old(const control::Model& model) {
    if (model.level_required > options_.level) {
        const Fatal& end = options_.too_old ? options_.too_old : fatal_;
        end(too_old_for("its cluster", model.level_required, options_.level));
    }
}

void Node::Runtime::keep_level_mark() {
    control_->set_level_marked(mark_.level);
    const std::uint32_t level = control_->model().level_required;
    if (level <= mark_.level || std::exchange(mark_.writing, true)) {
        return;
    }
    apply_thread_.run_apart([this, level] {
        loop_.post([this, level,
                    written = write_whole(*files_, kLevelMarkFile,
                                          encode_level_mark(level, options_.version))] {
            mark_.writing = false;
            mark_.level = written ? level : mark_.level;
            const bool failed_before = std::exchange(mark_.failed, !written);
            if (!options_.note) {
                return;
            }
            if (written && identity_.boot > 1) {
                options_.note("from now on the data needs a program that knows level " +
                              std::to_string(level));
            } else if (!written && !failed_before) {
                options_.note("the upgrade waits until " + options_.data_dir +
                              "/level can be written: " + written.error().message);
            }
        });
    });
}

}  // namespace causeway::node

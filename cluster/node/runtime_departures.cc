// The runtime's part in freeing a replica that was moved away: what Departures asks of the log, the
// apply thread and the store.
#include <string>
#include <utility>

#include "cluster/node/runtime.h"

namespace causeway::node {

// A backup may still read a set that this node led when it began.
void Node::Runtime::watch_departures() {
    if (!backup_source_->busy() && departures_->tick(control_->model())) {
        control_->view([this](const ClusterView& view) { departures_->on_reports(view.reports); });
    }
}

void Node::Runtime::record(wal::Batch batch, std::function<void()> done) {
    // Only a writer that has stopped refuses so small a batch.
    (void)writer_->append(
        std::move(batch), [this, done = std::move(done)](const wal::AppendOutcome& outcome) {
            if (outcome.result) {
                loop_.post(done);
            } else {
                fatal_("the write-ahead log failed: " + outcome.result.error().text());
            }
        });
}

// What is queued for the apply thread refers to the Held, so that ends there, behind it.
void Node::Runtime::close_set(GroupId set) {
    apply_thread_.release(set);
    apply_thread_.run_there([held = held_.extract(set)]() mutable { held = {}; });
}

void Node::Runtime::run_on_eraser(std::function<void()> task) {
    if (!eraser_) {
        eraser_ = std::make_unique<replica::ApplyThread>();
        eraser_->start("eraser");
    }
    apply_thread_.run_there([this, task = std::move(task)] { eraser_->run_there(task); });
}

// By way of the apply thread, which has then let go of the table.
void Node::Runtime::erase_state(GroupId set, std::function<void(bool)> done) {
    const auto tell = [this, set, done = std::move(done)](const Result<>& freed) {
        applied_->drain();  // nothing of the old replica may reach one that comes back
        if (options_.note) {
            options_.note("set " + std::to_string(set.value()) +
                          " was moved away from this node: " +
                          (freed ? "its log and state are erased"
                                 : "erasing it will be tried again: " + freed.error().message));
        }
        done(freed.has_value());
    };
    run_on_eraser([this, set, tell] {
        loop_.post([tell, freed = store_->free_group(set)] { tell(freed); });
    });
}

}  // namespace causeway::node

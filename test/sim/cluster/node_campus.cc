// cluster/campus in a simulated node, with what cluster/node/campus_host.h gives it in the product.
#include "cluster/campus/campus.h"
#include "test/sim/cluster/node.h"
#include "test/sim/kv/memory_snapshot.h"

namespace causeway::sim {

class SimNode::CampusPart final : public campus::Ports {
public:
    CampusPart(SimNode& node, const campus::Options& options)
        : node_(node), campus(options, *node.process_->core, *node.process_->control, *this) {}

    void call_other_campus(const campus::Request& request,
                           campus::AnswerCallback answered) override {
        node_.campus_->call_other_campus(request, on_core(std::move(answered)));
    }
    void read_set_state(GroupId set, StateRead reading, campus::AnswerCallback answered) override {
        node_.process_->core->tell_lane(set, [this, set, read = std::move(reading),
                                              then = on_core(std::move(answered))](
                                                 node::Lane& lane) mutable {
            if (lane.find_set(set) == nullptr) {
                then(fail("the set has moved to another node"));
                return;
            }
            node_.ask(set, [this, set, read = std::move(read), then = std::move(then)]() mutable {
                then(read(*node_.process_->states.at(set)));
            });
        });
    }
    void run_on_reader_thread(ReaderTask work, campus::AnswerCallback answered) override {
        World& world = node_.world_;
        node_.later(reader_.next(world.now(), world.delay(10, 2 * kMs)),
                    [work = std::move(work), then = on_core(std::move(answered))]() mutable {
                        then(work());
                    });
    }
    std::unique_ptr<state::SnapshotReader> open_table_snapshot(GroupId set) override {
        return std::make_unique<MemorySnapshotReader>(node_.kvs_.at(set));
    }
    [[nodiscard]] std::string missing_sealing_keys(const control::Model&) const override {
        return "";
    }
    void log_line(const std::string& line) override { node_.note(line); }

private:
    campus::AnswerCallback on_core(campus::AnswerCallback answered) {
        return guard([this, then = std::move(answered)](Result<std::string> answer) mutable {
            node_.to_core([then = std::move(then), answer = std::move(answer)](
                              node::Core&) mutable { then(std::move(answer)); });
        });
    }

    SimNode& node_;
    Lane reader_;

public:
    campus::Campus campus;
    std::optional<std::string> elsewhere;  // as the gateway was told
    campus::CallbackGuard guard;
};

void SimNode::open_campus() {
    if (campus_ != nullptr) {
        campus::Options options = campus_->options();
        options.random_seed = world_.random.next();
        options.order_bytes_max = process_->log->batch_bytes_max();
        process_->campus = std::make_shared<CampusPart>(*this, options);
        tell_of_campus();
    }
}

void SimNode::tick_campus() {
    if (process_->campus) {
        process_->campus->campus.on_tick();
    }
}

void SimNode::tell_of_campus() {
    const node::ClientRedirect now = campus::client_redirect_of(model().campus);
    if (process_->campus &&
        std::exchange(process_->campus->elsewhere, now.server_reference) != now.server_reference) {
        tell_loops(now);
    }
}

void SimNode::ask_campus(campus::Request request, campus::AnswerCallback answered) {
    with_control(
        [this, asked = std::move(request), then = std::move(answered)](node::Control&) mutable {
            process_->campus->campus.handle_request(std::move(asked),
                                                    process_->campus->guard(std::move(then)));
        });
}

void SimNode::on_campus_call(const wire::Call& call, Replied replied) {
    campus::Request request;
    CW_CHECK(decode(call.body, request));
    process_->campus->campus.handle_request(
        std::move(request), process_->campus->guard([id = call.id, then = std::move(replied)](
                                                        const Result<std::string>& answer) mutable {
            then({id, answer.has_value(), answer ? *answer : answer.error().message});
        }));
}

}  // namespace causeway::sim

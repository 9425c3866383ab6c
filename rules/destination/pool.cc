#include "rules/destination/pool.h"

#include <deque>
#include <utility>

#include "rules/destination/batch_writer.h"

namespace causeway::rules {
namespace {

// One set's end of a BatchWriter, on that set's sink loop.
class PooledSink final : public Sink {
public:
    explicit PooledSink(io::Loop& loop)
        : loop_(loop), turn_end_(loop.at_turn_end([this] { hand_over(); })) {}
    ~PooledSink() override { leave(); }
    PooledSink(const PooledSink&) = delete;
    PooledSink& operator=(const PooledSink&) = delete;

    // False: that writer ends.
    bool join(const std::shared_ptr<BatchWriter>& writer) {
        writer_ = writer;
        feed_ = writer->join([this, &loop = loop_, open = std::weak_ptr(open_)](auto outcomes) {
            loop.post([this, open, outcomes = std::move(outcomes)]() mutable {
                for (DeliveryOutcome& outcome : outcomes) {
                    if (!open.expired()) {  // A completion may close the sink.
                        complete_oldest(std::move(outcome));
                    }
                }
            });
        });
        return feed_ != nullptr;
    }

    void deliver(Delivery delivery, Completion completion) override {
        afresh_ = afresh_ || completions_.empty();
        gathered_.push_back(std::move(delivery));
        completions_.push_back(std::move(completion));
        loop_.again();
    }

    [[nodiscard]] std::size_t in_flight() const override { return completions_.size(); }

    void retire() override {
        if (feed_ != nullptr) {
            hand_over();
            writer_->withdraw(*feed_);
        }
    }

    void close() override { leave(); }

private:
    void hand_over() {
        if (!gathered_.empty()) {
            writer_->add(feed_, std::exchange(gathered_, {}), std::exchange(afresh_, false));
        }
    }

    void complete_oldest(DeliveryOutcome outcome) {
        Completion completion = std::move(completions_.front());
        completions_.pop_front();
        completion(std::move(outcome));
    }

    void leave() {
        open_.reset();
        gathered_.clear();
        completions_.clear();
        if (const auto feed = std::exchange(feed_, nullptr)) {
            writer_->leave(*feed);
        }
    }

    io::Loop& loop_;
    std::shared_ptr<BatchWriter> writer_;
    std::shared_ptr<BatchWriter::Feed> feed_;
    std::vector<Delivery> gathered_;  // in this turn
    bool afresh_ = false;             // nothing was in flight before them
    std::deque<Completion> completions_;
    std::shared_ptr<bool> open_ = std::make_shared<bool>(true);
    io::TurnHook turn_end_;
};

}  // namespace

DestinationPool::~DestinationPool() = default;

std::unique_ptr<Sink> DestinationPool::sink_for(io::Loop& loop, const DestinationOptions& options) {
    auto sink = std::make_unique<PooledSink>(loop);
    const std::lock_guard lock(mutex_);
    std::erase_if(writers_, [](const auto& writer) { return writer->ended(); });
    for (const auto& writer : writers_) {
        if (writer->options() == options && sink->join(writer)) {
            return sink;
        }
    }
    sink->join(writers_.emplace_back(std::make_shared<BatchWriter>(options, make_)));
    return sink;
}

}  // namespace causeway::rules

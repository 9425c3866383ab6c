#include "gateway/queues/client/deletion.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/concat.h"
#include "core/base/gather.h"

namespace causeway::queues {
namespace {

class DeletionCount : public std::enable_shared_from_this<DeletionCount> {
public:
    DeletionCount(Calls& calls, std::string_view queue, Ages wanted, MonoMs until,
                  absl::AnyInvocable<void(Deletion)> done)
        : calls_(calls), wanted_(wanted), until_(until), all_(1, std::move(done)) {
        whole_queue_.name = queue;
    }

    // A set knows the time only from its last entry, which may be old. So before the count each
    // applies a command that does nothing.
    void begin() {
        calls_.read_all(whole_queue_, [self = shared_from_this()](const auto& views) {
            if (std::ranges::none_of(views, std::bind_front(&DeletionCount::is_at_risk, self))) {
                self->count(views);
                return;
            }
            self->calls_.call_all(
                {self->whole_queue_.name, mq::Settle{}}, [self](const mq::Answer& answer) {
                    self->all_.whole.unknown = answer.fault >= mq::Fault::kUnavailable;
                    self->calls_.read_all(self->whole_queue_,
                                          [self](const auto& fresh) { self->count(fresh); });
                });
        });
    }

private:
    [[nodiscard]] bool is_at_risk(const mq::View& view) const {
        return std::ranges::any_of(view.queues, [this](const mq::QueueView& part) {
            return part.counts.messages + part.counts.transactions != 0 &&
                   wanted_.any_is_shorter(part.settings);
        });
    }

    void count(const std::vector<mq::View>& views) {
        for (const mq::View& view : views) {
            all_.whole.unknown = all_.whole.unknown || view.fault == mq::Fault::kUnavailable;
            for (const mq::QueueView& part : view.queues) {
                count_part(view, part);
            }
        }
        all_.arrive();
    }

    void count_part(const mq::View& view, const mq::QueueView& part) {
        const auto older_than = [&](mq::Query::Kind kind, std::uint32_t age_s) {
            mq::Query query = whole_queue_;
            query.kind = kind;
            query.max = mq::kReceiveMax;
            query.filter.sent_before = view.now - std::min(view.now, SetMs{age_s} * 1000) + 1;
            return query;
        };
        const mq::Query messages = older_than(mq::Query::Kind::kOlderMessages, wanted_.retention_s);
        if (mq::is_shorter(wanted_.retention_s, part.settings.retention_s) &&
            part.oldest_sent_at != 0) {
            read_page(view.set, messages);
        }
        if (mq::is_shorter(wanted_.transaction_timeout_s, part.settings.transaction_timeout_s) &&
            part.counts.transactions != 0) {
            read_page(view.set,
                      older_than(mq::Query::Kind::kTransactions, wanted_.transaction_timeout_s));
        }
    }

    void read_page(GroupId set, const mq::Query& query) {
        all_.expect_another();
        calls_.read(set, query, [self = shared_from_this(), query](const mq::View& page) {
            self->take_page(query, page);
            self->all_.arrive();
        });
    }

    void take_page(mq::Query query, const mq::View& page) {
        Deletion& sum = all_.whole;
        bool more = page.more;
        for (const mq::QueueView& part : page.queues) {
            sum.messages += part.counts.messages;
            sum.bytes += part.counts.bytes;
        }
        for (const mq::Transaction& one : page.transactions) {
            const bool is_old = one.prepared_at < query.filter.sent_before;
            sum.messages += is_old ? one.messages : 0;
            sum.bytes += is_old ? one.bytes : 0;
            more = more && is_old;
        }
        if (more && calls_.sets.now() < until_) {
            query.cursor = page.cursor;
            read_page(page.set, query);
        } else if (more || page.fault != mq::Fault::kNone) {
            sum.at_least = true;
        }
    }

    Calls& calls_;
    Ages wanted_;
    MonoMs until_;
    mq::Query whole_queue_;
    Gathering<Deletion> all_;
};

}  // namespace

std::string Deletion::text(std::string_view queue) const {
    if (messages == 0) {
        return concat("the oldest messages of the queue ", queue);
    }
    return concat(at_least || unknown ? "at least " : "", messages,
                  messages == 1 ? " message (" : " messages (", bytes, " bytes) of the queue ",
                  queue);
}

void count_deletion(Calls& calls, std::string_view queue, Ages wanted, MonoMs within_ms,
                    absl::AnyInvocable<void(Deletion)> done) {
    std::make_shared<DeletionCount>(calls, queue, wanted, calls.sets.now() + within_ms,
                                    std::move(done))
        ->begin();
}

}  // namespace causeway::queues

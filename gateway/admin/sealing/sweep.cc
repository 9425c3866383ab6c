#include "gateway/admin/sealing/sweep.h"

#include <algorithm>
#include <utility>

#include "cluster/members/sealed_control.h"
#include "core/queue/command.h"
#include "core/queue/query.h"

namespace causeway::sealing {
namespace {

// One page is under way at a time, and a page fits the window of its set.
constexpr std::uint32_t kSweptPageMax = 256;
constexpr std::size_t kSweptProposalsMax = 16;

}  // namespace

void Sweep::start(const control::Model& stored, std::function<void(const Swept&)> done) {
    if (!submitter_) {
        submitter_ = node_.link(loop_, *this);
        hook_ = loop_.at_turn_end([this] { submitter_->flush(); });
    }
    done_ = std::move(done);
    key_ = node_.keys().agreement().key();
    swept_ = {0, "", {stored.applied.value()}};
    sets_ = submitter_->sets();
    set_at_ = 0;
    table_ = Table::kRecords;
    after_.clear();
    if (auto commands = node::commands_to_reseal_secrets(node_.keys(), stored)) {
        commands_ = std::move(*commands);
        swept_.stale = commands_.size();
    } else {
        swept_.fault = commands.error().message;
    }
    go_on();
}

void Sweep::go_on() {
    if (unanswered_ != 0) {
        return;
    }
    if (!commands_.empty()) {
        propose_some();
    } else if (set_at_ < sets_.size()) {
        read_page();
    } else {
        std::exchange(done_, nullptr)(swept_);
    }
}

void Sweep::propose_some() {
    for (; !commands_.empty() && unanswered_ < kSweptProposalsMax; commands_.pop_back()) {
        ++unanswered_;
        node_.propose(loop_, std::move(commands_.back()), [this](const node::Answer& answer) {
            if (answer.ok) {
                ++rewritten_;
            } else if (answer.outcome.code != control::Code::kStale) {
                swept_.fault = "the control group does not store a sealed value: " + answer.message;
                commands_.clear();
            }
            on_answered();
        });
    }
}

void Sweep::read_page() {
    RecordQuery query{"", true, after_, kSweptPageMax};
    if (table_ == Table::kQueues) {
        const mq::Query called{mq::Query::Kind::kCalledQueues, "", after_, {}, kSweptPageMax, {}};
        query = {mq::record_key_of(called), false, "", 1};
    }
    submitter_->records()->read(set(), query, [this](const RecordsFound* found) {
        if (found == nullptr) {
            swept_.fault = "set " + std::to_string(set().value()) +
                           " does not answer: see `causeway cluster status`";
            set_at_ = sets_.size();
        } else if (table_ == Table::kRecords) {
            after_ = take_records(*found);
            table_ = after_.empty() ? Table::kQueues : Table::kRecords;
        } else if (after_ = take_queues(*found); after_.empty()) {
            const std::size_t id = set().value();
            swept_.indexes.resize(std::max(swept_.indexes.size(), id + 1));
            swept_.indexes[id] = found->index.value();
            table_ = Table::kRecords;
            ++set_at_;
        }
        go_on();
    });
}

std::string Sweep::take_records(const RecordsFound& found) {
    for (const Record& record : found.records) {
        std::string value = record.value;
        if (seal_anew(keyring::place_of_record(record.key), value)) {
            std::string command;
            encode(CommandHeader{}, RecordPut{record.key, record.revision, value}, command);
            submit(record.key, command);
        }
    }
    return found.more && !found.records.empty() ? found.records.back().key : std::string();
}

// Every set has a copy of a definition. Only the home takes a new one, and sends it to the others.
std::string Sweep::take_queues(const RecordsFound& found) {
    mq::View view;
    if (found.records.empty() || !mq::decode(found.records.front().value, view) ||
        view.fault != mq::Fault::kNone) {
        swept_.fault = "set " + std::to_string(set().value()) + " is still being upgraded";
        return {};
    }
    for (mq::QueueView& queue : view.queues) {
        if (seal_anew(keyring::place_of_queue(queue.name), queue.settings.document) &&
            submitter_->home(queue.name) == set()) {
            std::string command;
            mq::encode(CommandHeader{},
                       {queue.name, mq::Define{queue.revision.number, queue.settings}}, command);
            submit(queue.name, command);
        }
    }
    return view.more && !view.queues.empty() ? view.queues.back().name : std::string();
}

bool Sweep::seal_anew(const std::string& place, std::string& value) {
    if (keyring::key_id_of(value) == key_) {
        return false;
    }
    ++swept_.stale;
    if (!node_.keys().open(place, value)) {
        swept_.fault = "the " + place + " cannot be opened: delete it";
        return false;
    }
    value = node_.keys().seal(place, value);
    return true;
}

void Sweep::submit(std::string_view key, const std::string& command) {
    ++unanswered_;
    submitter_->submit(key, command, CommandTag{1, 1, ++last_token_});
}

// Whatever was not stored is found again by the next pass.
void Sweep::on_result(const CommandTag&, ResultCode code, std::string_view) {
    if (code == ResultCode::kOk) {
        ++rewritten_;
    } else if (code != ResultCode::kConflict) {
        swept_.fault =
            "a set is too full for sealed values, which are a little larger: free some of its "
            "disk, or raise limits.records_bytes_max";
    }
    on_answered();
}

void Sweep::on_result_lost(const CommandTag&, bool) { on_answered(); }

void Sweep::on_answered() {
    --unanswered_;
    go_on();
}

}  // namespace causeway::sealing

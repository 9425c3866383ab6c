// Reading records by HTTP, a page at a time. Pages begin with the partitions in turn, so that a
// busy one cannot keep a reader from the others.
#include <algorithm>
#include <set>
#include <utility>

#include "gateway/streams/api/record_json.h"
#include "gateway/streams/api/stream_request.h"

namespace causeway::api::stream_operations {
namespace {

constexpr std::uint32_t kPageBytes = 1U << 20;
constexpr std::uint32_t kUsualRecordBytes = 2U << 10;
// A fetch may bring no record, but only lead across a gap or to a start that has risen.
constexpr int kFetchesOfPageMax = 4;

std::size_t bytes_of(const streaming::BatchRecord& record) {
    constexpr std::size_t kOverhead = 8;
    std::size_t bytes =
        kOverhead + record.key.value_or("").size() + record.value.value_or("").size();
    for (const streaming::Header& header : record.headers) {
        bytes += kOverhead + header.name.size() + header.value.value_or("").size();
    }
    return bytes;
}

class Page : public std::enable_shared_from_this<Page> {
public:
    Page(StreamRequestPtr request, std::uint32_t records_max, MonoMs until)
        : request_(std::move(request)), records_max_(records_max), until_(until) {}

    void begin(RecordCursor cursor) {
        cursor_ = std::move(cursor);
        fetch();
    }

private:
    [[nodiscard]] bool full() const { return count_ >= records_max_ || json_.size() >= kPageBytes; }
    [[nodiscard]] std::uint32_t behind(std::uint32_t index, std::size_t steps) const {
        return static_cast<std::uint32_t>(cursor_.all ? (index + steps) % cursor_.offsets.size()
                                                      : index);
    }
    void fetch();
    void take(const std::vector<streaming::Fetched>& all);
    void take_partition(std::uint32_t index, const streaming::Fetched& fetched);
    void take_records(std::uint32_t index, const streaming::Fetched& fetched);
    void answer();

    StreamRequestPtr request_;
    std::uint32_t records_max_;
    MonoMs until_;
    RecordCursor cursor_;
    std::uint64_t fetch_ = 0;
    int fetches_ = 0;
    std::string json_ = R"({"records":[)";
    std::uint32_t count_ = 0;
    std::size_t passed_bytes_ = 0;  // of records before the cursor, which had to be inflated too
    bool more_ = false;
    std::set<std::uint32_t> overtaken_;
    std::optional<Error> error_;  // it is told if there is no record to give
};

void Page::fetch() {
    partitions::Client& client = request_->client;
    partitions::FetchRequest wanted;
    wanted.fetch.bytes_max = std::min(kPageBytes, records_max_ * kUsualRecordBytes);
    for (std::size_t i = 0; i < cursor_.offsets.size(); ++i) {
        const std::uint32_t index = behind(cursor_.first, i);
        wanted.fetch.partitions.push_back({{cursor_.stream, index}, cursor_.offset(index)});
        wanted.slots.push_back(request_->stream->slots[index]);
    }
    const MonoMs wait_ms = wanted.wait_ms = until_ - std::min(until_, client.sets.now());
    fetch_ = client.fetches.fetch(
        std::move(wanted), [self = shared_from_this()](const auto& all) { self->take(all); });
    if (wait_ms != 0) {
        StreamsApi& api = request_->api;
        api.polls[fetch_] = [self = shared_from_this()] { self->answer(); };
        if (api.stopping || request_->responder.gone()) {
            api.end_poll(fetch_);
        }
        request_->responder.on_gone([&api, poll = fetch_] { api.end_poll(poll); });
        request_->end_with_token();
    }
}

void Page::take(const std::vector<streaming::Fetched>& all) {
    request_->api.polls.erase(fetch_);
    const RecordCursor before = cursor_;
    more_ = false;
    for (std::size_t i = 0; i < all.size(); ++i) {
        take_partition(behind(before.first, i), all[i]);
    }
    if (count_ == 0 && error_) {
        request_->refuse(*error_);
    } else if (count_ == 0 && cursor_.offsets != before.offsets && ++fetches_ < kFetchesOfPageMax) {
        fetch();
    } else {
        answer();
    }
}

void Page::take_partition(std::uint32_t index, const streaming::Fetched& fetched) {
    streaming::Offset& offset = cursor_.offset(index);
    if (fetched.fault == streaming::Fault::kOutOfRange && offset < fetched.start) {
        overtaken_.insert(index);
        offset = fetched.start;
    } else if (fetched.fault != streaming::Fault::kNone) {
        request_->client.catalog.forget(request_->name);
        error_ = stream_error(fetched.fault, request_->name);
        more_ = true;
    } else if (!fetched.batches.empty() && !full() && passed_bytes_ < kPageBytes) {
        take_records(index, fetched);
        cursor_.first = behind(index, 1);
    }
    more_ = more_ || offset < fetched.end;
}

void Page::take_records(std::uint32_t index, const streaming::Fetched& fetched) {
    streaming::Offset& offset = cursor_.offset(index);
    const auto outcome =
        streaming::read_records(fetched.batches, [&](const streaming::BatchRecord& record) {
            if (record.offset < offset) {
                passed_bytes_ += bytes_of(record);
                return true;
            }
            put_comma(json_);
            put_record(index, record, json_);
            ++count_;
            offset = record.offset + 1;
            return !full();
        });
    if (!outcome) {
        error_ = {500, "damaged",
                  sentence({"the batch at offset ", std::to_string(offset), " of partition ",
                            std::to_string(index), " cannot be read: begin at a later offset"})};
    } else if (!full()) {
        offset = std::max(offset, fetched.next);
    }
}

void Page::answer() {
    json_.append(R"(],"overtaken":[)");
    for (const std::uint32_t index : overtaken_) {
        put_comma(json_);
        put_number("", index, json_);
    }
    put_utf8(R"(],"next":)", cursor_.text(), json_);
    json_.append(more_ ? R"(,"more":true})" : R"(,"more":false})");
    request_->respond(json_answer(std::move(json_)));
}

void go_on(StreamRequest& request, RecordCursor cursor, Page& page) {
    const std::uint32_t count = request.stream->settings.partitions;
    if (cursor.stream != request.stream->id || cursor.first >= count ||
        cursor.offsets.size() > count) {
        request.refuse({409, "conflict",
                        "after is of another stream, perhaps a deleted one with this name: begin "
                        "again without it"});
        return;
    }
    cursor.offsets.resize(cursor.all ? count : 1);
    page.begin(std::move(cursor));
}

void read_stream(const StreamRequestPtr& request) {
    JsonFields fields = request->route.method == "GET" ? request->query() : request->body();
    const std::uint32_t max = fields.number("max", 1, kRecordsOfRequestMax).value_or(100);
    const MonoMs wait_ms = fields.wide("wait_s", 0, 30).value_or(0) * 1000;
    const std::vector<std::uint32_t> indexes = request->chosen_partitions(fields);
    const bool all = fields.find("partition") == nullptr;
    const StreamPlace place = StreamPlace::read(fields, "from");
    std::optional<RecordCursor> after = RecordCursor::parse(fields.text("after"));
    if (!after && !fields.text("after").empty()) {
        fields.refuse("after", "must be the next of an earlier page");
    }
    if (request->refuse_problem()) {
        return;
    }
    request->shrink();
    const auto page = std::make_shared<Page>(request, max, request->client.sets.now() + wait_ms);
    if (after) {
        go_on(*request, std::move(*after), *page);
        return;
    }
    request->locate(indexes, place,
                    [page, id = request->stream->id, all, first = indexes.front()](
                        const auto& offsets) { page->begin({id, all, first, offsets}); });
}

}  // namespace

// Not from the cache: the cursor may come from a node that knew of more partitions.
void read(const StreamRequestPtr& request) { request->find_stream(true, read_stream); }

}  // namespace causeway::api::stream_operations

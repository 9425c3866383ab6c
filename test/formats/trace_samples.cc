// What a traced message and a sender's trace context leave in the log and in the store.
#include <string>
#include <string_view>
#include <vector>

#include "core/message/body.h"
#include "core/message/command.h"
#include "core/replica/entry_steps.h"
#include "core/state/table/item.h"
#include "core/trace/context.h"
#include "test/formats/samples.h"

namespace causeway::formats {
namespace {

constexpr trace::Mark kSampleMark{{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16},
                                  0x1122334455667788};

void write_traced_body(const trace::Mark& mark, const trace::Context& context,
                       std::string_view payload, std::string& out) {
    std::string properties;
    trace::append_carried(context, properties);
    trace::append_mark(mark, out);
    append_body(properties, payload, out);
}

bool read_traced_body(const SharedBytes& bytes, std::string* again) {
    const std::string_view body = bytes.view();
    const auto mark = trace::mark_in(body);
    if (mark && again != nullptr) {
        write_traced_body(*mark, trace::onward_context(unmarked(body)), parse_body(body).payload,
                          *again);
    }
    return mark.has_value();
}

void write_entry_marks(const std::vector<trace::Mark>& marks, std::string& out) {
    replica::EntrySteps steps(nullptr, GroupId(1));
    for (const trace::Mark& mark : marks) {
        steps.add(mark);
    }
    std::string entry;
    begin_entry(300, entry);
    append_frame("command", entry);
    steps.close(entry);
    out += entry;
}

bool read_entry_marks(const SharedBytes& bytes, std::string* again) {
    struct Marks final : trace::Recorder {
        void record(trace::Step step) override { all.push_back(step.mark); }
        std::vector<trace::Mark> all;
    } marks;
    replica::EntrySteps(&marks, GroupId(1)).proposed(Index(1), bytes.view());
    if (again != nullptr) {
        write_entry_marks(marks.all, *again);
    }
    return !marks.all.empty();
}

void write_traced_item(std::string& out) {
    state::Item item;
    item.qos = 1;
    item.body_id = state::kTracedBody | 2U;
    item.body_bytes = 300;
    encode(item, out);
}

bool read_traced_item(const SharedBytes& bytes, std::string* again) {
    state::Item item;
    const bool sound = decode(bytes.view(), item);
    if (sound && again != nullptr) {
        encode(item, *again);
    }
    return sound;
}

}  // namespace

void add_trace_samples(std::vector<Sample>& all) {
    const auto body = [](std::string& out) {
        write_traced_body(kSampleMark, {trace::traceparent_of({kSampleMark.trace, 300}), "a=b"},
                          "payload", out);
    };
    const auto entry = [](std::string& out) { write_entry_marks({kSampleMark, {{17}, 2}}, out); };
    all.push_back({"trace/body", body, read_traced_body});
    all.push_back({"trace/entry", entry, read_entry_marks});
    all.push_back({"trace/item", write_traced_item, read_traced_item});
}

}  // namespace causeway::formats

// Values of every record, with the functions by which the program writes and reads them. Their
// bytes are in golden.txt. A sample is never changed: a new field gets a new sample.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/command.h"

namespace causeway::formats {

struct Sample {
    std::string name;  // family/record
    // Appends the value's bytes.
    std::function<void(std::string& out)> write;
    // Reads any bytes as such a record and, unless `again` is null, writes what it read. False:
    // refused.
    std::function<bool(const SharedBytes& bytes, std::string* again)> read;
};

template <typename Record>
Sample record_sample(const std::string& name, const Record& record) {
    return {name, [record](std::string& out) { encode(record, out); },
            [](const SharedBytes& bytes, std::string* again) {
                Record read;
                const bool sound = decode(bytes.view(), read);
                if (sound && again != nullptr) {
                    encode(read, *again);
                }
                return sound;
            }};
}

template <typename Command>
Sample command_sample(const std::string& name, const Command& command) {
    return {name, [command](std::string& out) { encode(CommandHeader{}, command, out); },
            [](const SharedBytes& bytes, std::string* again) {
                ByteReader in(bytes.view());
                CommandHeader header;
                Command read;
                const bool sound = decode_header(in, header) && decode(in, read);
                if (sound && again != nullptr) {
                    encode(header, read, *again);
                }
                return sound;
            }};
}

std::vector<Sample> samples();
// Those of them that are in trace_samples.cc.
void add_trace_samples(std::vector<Sample>& all);
// And in keyed_samples.cc.
void add_keyed_samples(std::vector<Sample>& all);
// And in one_broker_samples.cc.
void add_one_broker_samples(std::vector<Sample>& all);
// And in run_samples.cc.
void add_run_samples(std::vector<Sample>& all);
// And in stream_samples.cc.
void add_stream_samples(std::vector<Sample>& all);
// And in cursor_samples.cc.
void add_cursor_samples(std::vector<Sample>& all);
// And in user_samples.cc.
void add_user_samples(std::vector<Sample>& all);
// And in audience_samples.cc.
void add_audience_samples(std::vector<Sample>& all);
// And in campus_samples.cc.
void add_campus_samples(std::vector<Sample>& all);
// And in backpressure_samples.cc.
void add_backpressure_samples(std::vector<Sample>& all);
// And in parking_samples.cc.
void add_parking_samples(std::vector<Sample>& all);
// And in cover_samples.cc.
void add_cover_samples(std::vector<Sample>& all);
// And in shadow_samples.cc.
void add_shadow_samples(std::vector<Sample>& all);
// And in owner_samples.cc.
void add_owner_samples(std::vector<Sample>& all);
// And in clock_samples.cc.
void add_clock_samples(std::vector<Sample>& all);
// And in seen_samples.cc.
void add_seen_samples(std::vector<Sample>& all);
// And in spread_samples.cc.
void add_spread_samples(std::vector<Sample>& all);

// For a row that has only its description.
template <typename Row>
Sample flat_sample(const std::string& name, const Row& row) {
    return {name, [row](std::string& out) { flat::write(row, out); },
            [](const SharedBytes& bytes, std::string* again) {
                Row read;
                const bool sound = flat::read_exactly(bytes.view(), read);
                if (sound && again != nullptr) {
                    flat::write(read, *again);
                }
                return sound;
            }};
}

}  // namespace causeway::formats

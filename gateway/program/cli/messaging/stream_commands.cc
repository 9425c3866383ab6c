// The command lines of `causeway stream` and `causeway group`. stream_call.h does what they say.

#include <CLI/CLI.hpp>

#include "core/streaming/settings.h"
#include "gateway/program/cli/messaging/setting_flags.h"
#include "gateway/program/cli/messaging/stream_call.h"
#include "gateway/program/cli/shared/commands.h"

namespace causeway::root::stream_cli {
namespace {

using queue_cli::Form;
using queue_cli::kNumber;
using queue_cli::kText;
using queue_cli::kTime;
using queue_cli::Verb;

bool put_place(const std::string& text, Json& member) {
    member = text;
    return text == "start" || text == "end" || queue_cli::put_number(text, member);
}

bool put_header(const std::string& text, Json& member) {
    const std::size_t at = text.find('=');
    member.push_back({{"name", text.substr(0, at)}, {"value", text.substr(at + 1)}});
    return at != std::string::npos;
}

constexpr Form kPlace{"PLACE", "start, end or an offset", put_place};
constexpr Form kHeaders{"NAME=VALUE", "NAME=VALUE", put_header, true};

std::string check_stream_name(const std::string& name) {
    return streaming::is_stream_name(name) ? "" : "must be 1 to 249 of A-Z a-z 0-9 - _ .";
}

std::string check_group_name(const std::string& name) {
    return name.empty() || name == "." || name == ".." ? "must not be empty, . or .." : "";
}

struct Family {
    CLI::App* app = nullptr;
    int* exit_code = nullptr;

    Verb add(const std::string& verb, const std::string& help, int (*run)(const Call&)) const {
        const bool streams = app->get_name() == "stream";
        const Verb added = queue_cli::add_verb(*app, streams ? "stream" : "consumer-group", verb,
                                               help, run, *exit_code);
        if (verb != "list") {
            added.app
                ->add_option(streams ? "STREAM" : "GROUP", added.call->name,
                             "Name of the " + app->get_name())
                ->required()
                ->check(streams ? check_stream_name : check_group_name);
        }
        return added;
    }
};

void add_settings(const Verb& verb) {
    streaming::Settings defaults;
    add_setting_flags(verb, table_of(defaults));
    verb.app->add_option("--settings", verb.call->settings,
                         "The same in the JSON of the API, or @FILE with it");
}

int write_as_asked(const Call& call) { return call.all ? write_lines(call) : write_record(call); }

void add_record_verbs(const Family& stream) {
    const Verb reading = stream.add("read", "Print records, which stay there", read_records);
    reading.option("--partition", "partition", kNumber, "Only this one");
    CLI::Option* from = reading.option("--from", "from", kPlace, "start, end or an offset [start]");
    reading.option("--since", "since", kTime, "From then on: 1h, or 2026-03-01T12:00:00Z")
        ->excludes(from);
    reading.option("--max", "max", kNumber, "At most so many")->check(CLI::PositiveNumber);
    reading.app->add_flag("-f,--follow", reading.call->follow, "At the end, wait for more");

    const Verb writing = stream.add("write", "Append records", write_as_asked);
    writing.call->payload = "-";
    CLI::Option* value = writing.app->add_option("VALUE", writing.call->payload,
                                                 "Of one record [all of standard input]");
    CLI::Option* key = writing.option("--key", "key", kText, "It chooses the partition");
    writing.option("--partition", "partition", kNumber, "This one instead");
    writing.option("--header", "headers", kHeaders, "A header that goes with it");
    CLI::Option* lines =
        writing.app->add_flag("--lines", writing.call->all, "A record for each line of the input")
            ->excludes(value);
    writing.app
        ->add_flag_callback(
            "--tombstone", [to = writing.call] { to->body["value"] = nullptr; },
            "No value, so that compaction removes the key")
        ->needs(key)
        ->excludes(value, lines);
}

void add_stream_verbs(const Family& stream) {
    stream.app->require_subcommand(1)->footer(
        "Examples:\n"
        "  causeway stream create plant --capture 'plant/#' --retention 30d\n"
        "  causeway stream read plant --since 1h --follow\n"
        "  causeway stream write orders '{\"n\":1}' --key alice\n"
        "read prints each value, or with --json each whole record, on a line.\n"
        "Exit code: 0 done; 1 no record, or you said no; 2 the request failed.");
    stream.add("list", "Every stream with its numbers", list_streams);
    add_settings(stream.add("create", "Make a stream", queue_cli::create));
    const Verb setting = stream.add("set", "Change the settings that you name", change_stream);
    add_settings(setting);
    setting.asks();
    stream.add("show", "Its settings, partitions and consumer groups", show_stream);
    add_record_verbs(stream);
    const Verb cutting =
        stream.add("truncate", "Remove the oldest records, or all", truncate_stream);
    cutting.option("--partition", "partition", kNumber, "Only in this one");
    cutting.option("--before", "before", kNumber, "Only those before this offset");
    cutting.asks();
    stream.add("delete", "Delete a stream with its records", queue_cli::erase).asks();
}

void add_group_verbs(const Family& group) {
    group.app->require_subcommand(1)->footer(
        "Examples:\n"
        "  causeway group show billing\n"
        "  causeway group reset billing --stream orders --since 2h\n"
        "Stop the consumers of a group before you reset or delete it.\n"
        "Exit code: 0 done, 1 you said no, 2 the request failed.");
    group.add("list", "Every consumer group with its lag", list_groups);
    group.add("show", "Its members, offsets and lag", show_group);
    const Verb moving = group.add("reset", "Say where it goes on in a stream", reset_group);
    moving.option("--stream", "stream", kText, "Name of the stream")->required();
    moving.option("--partition", "partition", kNumber, "Only in this one");
    CLI::Option* to = moving.option("--to", "to", kPlace, "start, end or an offset");
    moving.option("--since", "since", kTime, "Or a time: 1h, or 2026-03-01T12:00:00Z")
        ->excludes(to);
    moving.asks();
    group.add("delete", "Delete a group with its offsets", erase_group).asks();
}

}  // namespace
}  // namespace causeway::root::stream_cli

namespace causeway::root {

void add_stream_commands(CLI::App& app, int& exit_code) {
    stream_cli::add_stream_verbs(
        {app.add_subcommand("stream", "Read, write and look after streams"), &exit_code});
    stream_cli::add_group_verbs(
        {app.add_subcommand("group", "Look after the consumer groups of streams"), &exit_code});
}

}  // namespace causeway::root

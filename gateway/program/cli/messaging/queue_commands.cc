// The command lines of `causeway queue` and `causeway topic`. queue_call.h does what they say.

#include <CLI/CLI.hpp>

#include "core/queue/name.h"
#include "gateway/program/cli/messaging/setting_flags.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/queues/client/settings.h"

namespace causeway::root::queue_cli {
namespace {

bool put_pair(const std::string& text, Json& member) {
    const std::size_t at = text.find('=');
    return at != std::string::npos && put_text(text.substr(at + 1), member[text.substr(0, at)]);
}

bool put_grant(const std::string& text, Json& member) {
    const std::size_t at = text.rfind('=');  // the name in a certificate may have one too
    if (at == std::string::npos) {
        return false;
    }
    member[text.substr(0, at)] = between_commas(text.substr(at + 1));
    return true;
}

bool put_removal(const std::string& text, Json& member) {
    member[text] = nullptr;
    return true;
}

constexpr Form kPairs{"NAME=VALUE", "NAME=VALUE", put_pair, true};
constexpr Form kGrants{"WHO=RIGHTS", "WHO=RIGHTS, such as token:0a1b2c3d4e5f=send,receive",
                       put_grant, true};
constexpr Form kRemovals{"NAME", "", put_removal, true};

struct Family {
    CLI::App* app;
    int* exit_code;

    Verb add(const std::string& verb, const std::string& help, int (*run)(const Call&)) const {
        const Verb added = add_verb(*app, app->get_name(), verb, help, run, *exit_code);
        if (verb != "list") {
            added.app
                ->add_option(added.call->kind == "queue" ? "QUEUE" : "TOPIC", added.call->name,
                             "Name of the " + added.call->kind)
                ->required()
                ->check([](const std::string& name) -> std::string {
                    return is_queue_name(name) ? "" : "must be 1 to 128 of A-Z a-z 0-9 - _ .";
                });
        }
        return added;
    }
};

void add_definition_verbs(const Family& family) {
    const std::string kind = family.app->get_name();
    const Verb creating = family.add("create", "Create a " + kind, create);
    const Verb updating = family.add("update", "Change the settings that are named", update);
    for (const Verb& verb : {creating, updating}) {
        if (kind == "queue") {
            queues::Definition defaults;
            add_setting_flags(verb, table_of(defaults));
            verb.asks();
        }
        verb.option("--owner", "owner", kText, "Who has all rights, such as token:0a1b2c3d4e5f");
        verb.option("--grant", "rights", kGrants, "Set somebody's rights: send,receive,manage");
        verb.option("--label", "labels", kPairs, "Set a label");
        verb.app->add_option("--settings", verb.call->settings,
                             "Settings in the JSON of the API, or @FILE with them");
    }
    if (kind == "queue") {
        creating.app->add_flag("--allow-similar", creating.call->allow_similar,
                               "Even if another name differs only in case");
    }
    updating.option("--revoke", "rights", kRemovals, "Take away what somebody was granted");
    updating.option("--unlabel", "labels", kRemovals, "Remove a label");
    family.add("describe", "Show its numbers, settings and rights", describe);
    family.add("delete", "Delete a " + kind + " and all that it holds", erase).asks();
}

void add_message_options(const Verb& verb) {
    verb.app->add_option("PAYLOAD", verb.call->payload, "The message, or - for standard input")
        ->required();
    verb.option("--key", "key", kText, "Ordering key");
    verb.option("--delay", "delay_s", kDuration, "How long until it can be received");
    verb.option("--tag", "tags", kItems, "A tag by which it can be chosen");
    verb.option("--attribute", "attributes", kPairs, "A string that goes with it");
    verb.option("--deduplication-id", "deduplication_id", kWord,
                "Store one message with this id in five minutes");
}

void add_filter_options(const Verb& verb) {
    Json& filter = verb.call->filter;
    verb.option("--id", "id", kWord, "Only this message, as browse names it");
    verb.into(filter, "--from", "from", kTime, "Only those sent since then");
    verb.into(filter, "--before", "before", kTime, "Only those sent before then");
    verb.into(filter, "--key", "key", kWord, "Only those with this key");
    verb.into(filter, "--tag", "tag", kWord, "Only those with this tag");
    verb.into(filter, "--reason", "reason", kWord, "Only dead letters whose reason holds this");
    verb.into(filter, "--source", "source", kWord, "Only dead letters of this queue or sink:NAME");
}

void add_consumer_verbs(const Family& queue) {
    const Verb taking = queue.add("receive", "Receive, print and acknowledge messages", receive);
    taking.option("--max", "max", kNumber, "At most so many")->check(CLI::Range(1, 256));
    taking.option("--wait", "wait_s", kDuration, "How long to wait for the first, up to 30s");
    taking.option("--visibility-timeout", "visibility_timeout_s", kDuration,
                  "How long until an unacknowledged message comes back");
    taking.option("--tag", "tags", kItems, "Only messages with one of these tags");
    taking.option("--consumer", "consumer", kText, "Your name, for attempts and rewinds");
    taking.app->add_flag("--keep", taking.call->keep, "Do not acknowledge: they come back");
    taking.app->add_flag("--receipts", taking.call->receipts,
                         "As --keep, with a line for each: its receipt, a tab and its payload");
    const auto settling = [&queue](const char* name, const char* help) {
        const Verb verb = queue.add(name, help, settle);
        verb.option("RECEIPT", "receipts", kItems, "From receive --receipts")->required();
        return verb;
    };
    settling("ack", "Acknowledge received messages");
    settling("extend", "Keep received messages for longer")
        .option("--visibility-timeout", "visibility_timeout_s", kDuration, "How long from now")
        ->required();
    const Verb releasing = settling("release", "Give received messages back");
    releasing.option("--delay", "delay_s", kDuration, "How long until they can be received");
    for (const Verb& verb : {releasing, settling("retry", "Give them back by the retry schedule"),
                             settling("reject", "Make dead letters of them")}) {
        verb.option("--note", "note", kText, "Why, for the record of attempts");
    }
}

void add_operator_verbs(const Family& queue) {
    for (const Verb& verb :
         {queue.add("peek", "Show the oldest message in full, and leave it there", look),
          queue.add("browse", "List the oldest 20 messages, and leave them there", look)}) {
        CLI::Option* max = verb.option("--max", "max", kNumber, "So many instead")
                               ->check(CLI::Range(1, 1'000'000));
        verb.app->add_flag("--all", verb.call->all, "All of them")->excludes(max);
        verb.option("--after", "after", kWord, "Go on where browse has ended");
        verb.app->add_flag_callback(
            "--kept", [to = verb.call] { to->body["kept"] = true; },
            "Those that were acknowledged and are kept for a rewind");
        add_filter_options(verb);
    }
    const Verb rewinding = queue.add("rewind", "Bring back acknowledged messages", start_job);
    rewinding
        .option("--to", "to", kTime, "Those acknowledged since then: 10m, or 2026-03-01T12:00:00Z")
        ->required();
    rewinding.option("--consumer", "consumer", kWord, "Only for this consumer or MQTT client id");
    const Verb redriving = queue.add("redrive", "Move dead letters out of this queue", start_job);
    redriving.app->add_flag("--all", redriving.call->all, "All of them");
    add_filter_options(redriving);
    redriving.option("--to", "to", kWord, "The queue to move them to [where each came from]");
    redriving.app->add_flag_callback(
        "--discard-filtered", [to = redriving.call] { to->body["discard_filtered"] = true; },
        "Drop the parked messages that their rule now filters out");
    for (const Verb& verb : {rewinding, redriving}) {
        verb.option("--rate", "rate_per_s", kNumber, "At most so many messages a second");
        verb.app->add_flag("--detach", verb.call->detach, "Print the job's id and do not wait");
    }
    queue.add("jobs", "List rewinds and redrives", jobs)
        .id("--cancel", "Stop the job with this id");
    queue.add("drop", "Delete one message, even if it is leased", drop)
        .id("ID", "Of the message, as browse shows it")
        ->required();
    queue.add("purge", "Count the messages, ask, and remove them all", purge).asks();
    queue.add("transactions", "List the undecided transactions", list_transactions)
        .id("ID", "Show this one, decided or not");
    queue.add("commit", "Let the messages of a transaction be received", decide)
        .id("ID", "Of the transaction")
        ->required();
    queue.add("rollback", "Drop the messages of a transaction", decide)
        .id("ID", "Of the transaction")
        ->required();
}

void add_queue_verbs(const Family& queue) {
    queue.app->require_subcommand(1)->footer(
        "Examples:\n"
        "  causeway queue create jobs --retry 10s,1m,1h --max-receives 5 --dead-letter failed\n"
        "  causeway queue send jobs '{\"n\":1}' --delay 10\n"
        "  causeway queue receive jobs --max 10 --wait 20\n"
        "  causeway queue browse failed --from 2h\n"
        "  causeway queue redrive failed --reason timeout --rate 100\n"
        "A DURATION is seconds, or like 90s, 1h30m or 7d. With --json, each message is a line.\n"
        "Exit code: 0 done; 1 no message, a receipt that did nothing, a cancelled job, a redrive\n"
        "that left some parked, or you said no; 2 the request failed.");
    queue.add("list", "Every queue with its numbers", list_queues);
    add_definition_verbs(queue);
    const Verb sending = queue.add("send", "Send one message", send_message);
    add_message_options(sending);
    sending.id("--transaction", "Only prepare it, as the transaction with this id");
    add_consumer_verbs(queue);
    add_operator_verbs(queue);
}

void add_topic_verbs(const Family& topic) {
    topic.app->require_subcommand(1)->footer(
        "Examples:\n"
        "  causeway topic create orders\n"
        "  causeway topic subscribe orders europe --queue customs --binding-key 'eu.#'\n"
        "  causeway topic publish orders 'order 7' --routing-key eu.fr.paris\n"
        "  causeway topic who plant/dev7/down\n"
        "Only `who` and `retained` are about the topics of MQTT.\n"
        "Exit code: 0 done, 1 you said no, 2 the request failed.");
    topic.add("list", "Every topic with its numbers", list_topics);
    add_definition_verbs(topic);
    const Verb joining = topic.add("subscribe", "Create or replace a subscription", subscribe);
    joining.id("NAME", "Name of the subscription")->required();
    joining.asks();
    joining.option("--queue", "queue", kWord, "The queue that gets the copies");
    joining.option("--url", "url", kWord, "Or the HTTP endpoint that does");
    joining.option("--tag", "tags", kItems, "Only messages with one of these tags");
    joining.option("--binding-key", "binding_keys", kItems,
                   "Only matching routing keys: * is one word, # any number");
    joining.app->add_option("--settings", joining.call->settings,
                            "More in the JSON of the API, such as a secret, or @FILE with it");
    const Verb leaving =
        topic.add("unsubscribe", "End a subscription; it asks if messages wait for its endpoint",
                  unsubscribe);
    leaving.id("NAME", "Name of the subscription")->required();
    leaving.asks();
    const Verb publishing = topic.add("publish", "Send one message", publish);
    add_message_options(publishing);
    publishing.option("--routing-key", "routing_key", kText, "Words with dots between them");
}

}  // namespace
}  // namespace causeway::root::queue_cli

namespace causeway::root {

void add_queue_commands(CLI::App& app, int& exit_code) {
    queue_cli::add_queue_verbs(
        {app.add_subcommand("queue", "Send to, receive from and look after queues"), &exit_code});
    queue_cli::add_topic_verbs(
        {app.add_subcommand("topic", "Copy messages to queues; look at MQTT topics"), &exit_code});
}

}  // namespace causeway::root

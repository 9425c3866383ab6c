// The command lines of `causeway client` and of MQTT's topics. client_call.h does what they say.
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/devices/client_call.h"
#include "gateway/program/cli/shared/commands.h"

namespace causeway::root {
namespace client_cli {
namespace {

// Only one subcommand runs, so all fill the same call.
struct Verbs {
    CLI::App* parent;
    int* exit_code;
    std::shared_ptr<Call> call = std::make_shared<Call>();

    CLI::App* add(const char* name, const char* help, int (*run)(const Call&)) const {
        CLI::App* verb = parent->add_subcommand(name, help);
        add_api(verb, call->common.api, call->common.json);
        verb->callback([given = call, code = exit_code, run] { *code = run(*given); });
        return verb;
    }
    CLI::App* add_for_one(const char* name, const char* help, int (*run)(const Call&)) const {
        CLI::App* verb = add(name, help, run);
        verb->add_option("CLIENT", call->name, "Its client id")->required();
        verb->add_flag("--handle", call->handle, "It is named by the handle that a list has shown");
        return verb;
    }
    CLI::Option* add_limit(CLI::App* verb) const {
        return verb->add_option("--limit", call->limit, "At most so many")
            ->check(CLI::Range(1, 1000))
            ->capture_default_str();
    }
    void add_paging(CLI::App* verb) const {
        CLI::Option* limit = add_limit(verb);
        verb->add_flag("--all", call->all, "Go on to the end of the list")->excludes(limit);
        verb->add_option("--after", call->query["after"], "Go on where a list has stopped");
    }
    void add_yes(CLI::App* verb) const {
        verb->add_flag("-y,--yes", call->common.yes, "Do not ask");
    }
    void add_only(CLI::App* verb, const std::string& key, const char* help) const {
        verb->add_flag_callback(
            "--" + key, [given = call, key] { given->query[key] = "true"; }, help);
    }
};

void add_client_verbs(const Verbs& verbs) {
    Call& call = *verbs.call;
    CLI::App* verb = verbs.add("list", "Sessions in the order of their client ids", list);
    verb->add_option("--prefix", call.query["prefix"], "Only ids that begin with this");
    verb->add_option("--product", call.query["product"], "Only connected devices of this product");
    verb->add_option("--node", call.query["node"], "Only those connected to the node of this name");
    verbs.add_only(verb, "connected", "Only those that are connected");
    verbs.add_only(verb, "backlog", "Only those for which messages wait");
    verbs.add_only(verb, "dropped", "Only those whose full inbox has dropped messages");
    verbs.add_paging(verb);
    verbs.add_for_one("show", "Its connection, subscriptions, will and inbox", show);
    verbs.add_for_one("why", "Why it is not connected or was denied, and what to do", why);
    verbs.add_for_one("history", "Its last connects, disconnects, refusals and denials", history);
    verb = verbs.add("refused", "The last refusals of any client", refused);
    verb->add_option("--prefix", call.query["prefix"], "Only ids that begin with this");
    verbs.add_limit(verb);
    verb = verbs.add("denied", "What permissions, limits and rules have lately denied", denied);
    verb->add_option("--prefix", call.query["prefix"],
                     "Only ids, devices or addresses that begin with this");
    verbs.add_limit(verb);
    verbs.add_for_one("kick", "Close its connection", kick);
    verb = verbs.add_for_one("ban", "Close its connection, and refuse its id or its device", ban);
    verb->add_option("--for", call.duration, "How long, such as 10m or 7d; without it, for good");
    verb->add_option("--reason", call.reason, "A note for other operators");
    verbs.add_yes(verbs.add_for_one("end", "End its session", end_session));
    verbs.add_yes(verbs.add_for_one("clear", "Drop the messages that wait for it", clear_inbox));
    verbs.add_for_one("unsubscribe", "Remove one of its subscriptions", unsubscribe)
        ->add_option("FILTER", call.filter, "Exactly as it was subscribed")
        ->required();
}

void add_mqtt_topic_verbs(const Verbs& verbs) {
    Call& call = *verbs.call;
    CLI::App* verb = verbs.add("who", "The clients and rules that get an MQTT topic", who);
    verb->add_option("MQTT_TOPIC", call.query["topic"], "As it is published")->required();
    verbs.add_paging(verb);
    verb = verbs.add("retained", "List, read or clear retained MQTT messages", retained);
    CLI::Option* filter = verb->add_option("FILTER", call.name, "A filter or topic; default: all");
    CLI::Option* read = verb->add_flag("--read", call.raw, "Print the whole payload of one topic");
    read->needs(filter);
    verbs.add_paging(verb);
    verb->add_flag("--clear", call.clear, "Clear all that match")
        ->needs(filter)
        ->excludes(read, verb->get_option("--limit"), verb->get_option("--after"));
    verb->add_flag("--handle", call.handle,
                   "One topic is named by the handle that a list has shown")
        ->needs(filter);
    verbs.add_yes(verb);
}

}  // namespace
}  // namespace client_cli

void add_client_commands(CLI::App& app, int& exit_code) {
    CLI::App* client = app.add_subcommand("client", "See and steer MQTT clients and sessions");
    client->require_subcommand(1)->footer(
        "Examples:\n"
        "  causeway client list --prefix plant/ --backlog\n"
        "  causeway client why plant/dev7\n"
        "  causeway client ban plant/dev7 --for 1h --reason 'floods us'\n"
        "docs/operate/clients.md explains them.");
    client_cli::add_client_verbs({client, &exit_code});
    client_cli::add_mqtt_topic_verbs({app.get_subcommand("topic"), &exit_code});
}

}  // namespace causeway::root

#include "rules/convert/actions.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <absl/strings/ascii.h>
#include <re2/re2.h>

#include "rules/convert/foreign_sinks.h"
#include "rules/convert/http_actions.h"
#include "rules/convert/sink_actions.h"
#include "rules/convert/templates.h"

namespace causeway::rules {
namespace {

// What is read of an action that fills a log, and then how and where its records were sent.
constexpr std::string_view kStreamActionKeys =
    "topic topicName streamName pulsar_topic message key partitionKey payload_template "
    "payload_tmpl "
    "enable connector $resource roleArn role destinationArn clientProperties instance region "
    "regionName projectName type compression required_acks max_batch_bytes max_inflight buffer "
    "query_mode sync_query_timeout partition_count_refresh_interval resource_opts";

class ActionConverter {
public:
    ActionConverter(Dialect dialect, const Export& from, std::string id, Statement& statement,
                    Notes& notes)
        : dialect_(dialect),
          from_(from),
          id_(std::move(id)),
          statement_(statement),
          notes_(notes),
          templates_(dialect, from.tool, statement, notes) {}

    NativeActions run(const ForeignRule& rule) {
        std::vector<NativeAction> actions;
        actions.reserve(rule.actions.size());
        for (const ForeignAction& theirs : rule.actions) {
            if (!switched_off(theirs)) {
                std::ranges::move(actions_for(theirs), std::back_inserter(actions));
            }
        }
        if (rule.actions.empty()) {
            notes_.check("it came without an action, so its output goes to the queue '" + id_ +
                         "'");
            actions.push_back(queue(id_));
        }
        for (NativeAction& one : actions) {  // only now is it known whether the statement carries
            if (one.whole && !statement_.difference().empty()) {
                const bool received = !rule.actions.empty() && one.kind != "console";
                notes_.add(received ? Note::Kind::kDiffers : Note::Kind::kCheck,
                           statement_.difference());
            }
            const std::string output = statement_.carries() ? "${body}" : "";
            if (one.kind == "s3" && one.whole && !statement_.outputs_object()) {
                one.fields.text("content", output.empty() ? "${.}" : output);  // it takes only JSON
            }
            made_.actions.push_back(json_of(one, output));
        }
        templates_.begin_error_actions();
        for (const ForeignAction& theirs : rule.error_actions) {
            if (switched_off(theirs)) {
                continue;
            }
            notes_.check("an error action gets the envelope of docs/formats/rule-file.md");
            for (NativeAction& one : actions_for(theirs)) {
                made_.error_actions.push_back(json_of(one, ""));
            }
        }
        return std::move(made_);
    }

private:
    static std::string json_of(NativeAction& action, std::string_view output) {
        if (action.fields.empty()) {
            action.members.text("body", action.body.empty() ? output : action.body);
        }
        action.members.object("body", action.fields);
        return Members().raw(action.kind, action.members.json()).json();
    }

    bool switched_off(const ForeignAction& theirs) {
        bool off = theirs.stopped;
        if (!theirs.name.empty()) {
            for (const Block* part : parts_of_action(from_.whole, theirs)) {
                off = !read_switch((*part)["enable"], true, notes_) || off;
            }
        }
        if (off) {
            notes_.check("the " + theirs.kind + " action is switched off there, and is left out");
        }
        return off;
    }

    std::vector<NativeAction> actions_for(const ForeignAction& theirs) {
        const std::string type = sink_type_of(theirs.kind);
        if (dialect_ == Dialect::kTencent &&
            re2::RE2::FullMatch(lower_case(theirs.kind), "forward|cmqqueue|ckafka")) {
            notes_.differs("the output is sent as it is, without Tencent's envelope");
        }
        if (type.empty()) {
            return {action(theirs, "the hub has no " + theirs.kind + " action")};
        }
        const std::string id = sink_id(theirs, type);
        auto made = convert_sink_action(from_.whole, theirs, id, templates_, notes_);
        if (!made) {
            return {action(theirs, made.error().message)};
        }
        made_.sinks[id] = made->sink;
        return std::move(made->actions);
    }

    // In EMQX, actions of different kinds may have one name.
    [[nodiscard]] std::string sink_id(const ForeignAction& theirs, const std::string& type) const {
        if (theirs.name.empty()) {
            return id_ + "-" + type + "-" + std::to_string(made_.sinks.size() + 1);
        }
        const auto taken = [&](const Block& kind) {
            return !kind.is(theirs.kind) && !kind.named(theirs.name).empty();
        };
        const bool shared = std::ranges::any_of(from_.whole["actions"].children, taken) ||
                            std::ranges::any_of(from_.whole["bridges"].children, taken);
        return identifier_of(theirs.name + (shared ? "-" + theirs.kind : ""));
    }

    // `why_not` is said if only a queue is left for it.
    NativeAction action(const ForeignAction& theirs, const std::string& why_not) {
        const Block& settings = theirs.settings;
        const std::string kind = lower_case(theirs.kind);
        if (kind == "republish") {
            return republish(settings);
        }
        if (kind == "console" || kind == "inspect") {
            report_other_keys(settings, "", "the console action", notes_);
            made_.sinks["console"] = R"({"sink": "console", "type": "console"})";
            return {"console", Members().text("sink", "console")};
        }
        if (kind == "http" || kind == "webhook" || kind == "forward" ||
            kind == "data_to_webserver") {
            return http(theirs);
        }
        if (sink_type_of(kind) == "kafka" ||
            re2::RE2::FullMatch(kind, "(data_to_)?(kinesis|pulsar|datahub)(_producer)?")) {
            return stream(theirs);
        }
        const Block& target = settings.child({"queueUrl", "queueName", "targetArn", "streamName",
                                              "deliveryStreamName", "functionArn", "tableName",
                                              "bucketName", "topic"});
        const std::string given = target.children.empty() ? target.text : target["name"].text;
        const std::string name = last_name(given.empty() ? theirs.name : given, theirs.kind);
        if (kind != "sqs" && kind != "cmqqueue") {
            notes_.cannot(why_not + ", so the output waits in the queue '" + name +
                          "' for an app to take it there");
            return queue(name);
        }
        report_other_keys(settings, "queueUrl queueName useBase64 roleArn region",
                          "the " + theirs.kind + " action", notes_);
        if (read_switch(settings["useBase64"], false, notes_)) {
            notes_.differs("the queue gets the output as it is, without base64");
        }
        if (given.find("${") != std::string::npos) {
            notes_.differs("the name of a queue cannot come from a template, so it is " + name);
        } else if (given.find(kUnresolved) == std::string::npos) {
            made_.queues.emplace(name, given);
        }
        return queue(name);
    }

    // The action itself, or the part of EMQX's action or bridge that says what a record is.
    const Block& record_settings(const ForeignAction& theirs) {
        if (theirs.name.empty()) {
            return theirs.settings;
        }
        const Block& own = *parts_of_action(from_.whole, theirs)[1];
        if (own.empty()) {
            notes_.check("the input lacks the settings of " + theirs.name +
                         ", so the stream has that name and gets the whole output");
        }
        if (!own["fallback_actions"].empty()) {
            notes_.cannot("the fallback_actions; a full stream refuses the publish");
        }
        if (!own["local_topic"].empty()) {
            notes_.cannot("the local_topic; add it to the captures of the stream");
        }
        const Block& inner = own["parameters"];
        return inner.empty() ? own : inner;
    }

    NativeAction stream(const ForeignAction& theirs) {
        const Block& settings = record_settings(theirs);
        const Block& message = settings["message"];
        report_other_keys(settings, kStreamActionKeys, "the " + theirs.kind + " action", notes_);
        report_other_keys(message, "key value", "the record", notes_);
        const Block& target = settings.child({"topic", "topicName", "streamName", "pulsar_topic"});
        const std::string given = target.children.empty() ? target.text : target["name"].text;
        const std::string name = last_name(given.empty() ? theirs.name : given, theirs.kind);
        if (given.find("${") != std::string::npos) {
            notes_.differs("the name of a stream cannot come from a template, so it is " + name);
        } else if (name != given && !given.empty() && !target.computed()) {
            notes_.changed(given + " is the stream '" + name + "' here");
        }
        notes_.differs("the output stays in the hub's stream '" + name + "' and is not sent to " +
                       theirs.kind + ": let its consumers read it there with a client of Kafka");
        const std::string key = message["key"].text + settings.child({"key", "partitionKey"}).text;
        if (key.empty()) {
            notes_.check("the action names no key, so a record's key is its message's topic");
        }
        NativeAction made{"stream", Members().text("name", name).text("key", templates_.text(key))};
        templates_.set_body(
            message["value"].text + settings.child({"payload_template", "payload_tmpl"}).text,
            made);
        return made;
    }

    // Of a URL, an ARN or a reference such as aws_sqs_queue.alarms.url.
    [[nodiscard]] std::string last_name(const std::string& text, const std::string& kind) const {
        std::string name = text.substr(text.find_last_of("/:") + 1);
        const std::size_t computed = text.rfind(kUnresolved);
        if (computed != std::string::npos && !re2::RE2::PartialMatch(text, R"([/:][\w.-]+$)")) {
            name.clear();
            re2::RE2::PartialMatch(text.substr(computed), R"(\.([\w-]+))", &name);
            notes_.check(from_.tool + " computes the name of a target, which is taken to be '" +
                         name + "'");
        }
        return identifier_of(name.empty() ? id_ + "-" + kind : name);
    }

    static NativeAction queue(const std::string& name) {
        return {"queue", Members().text("name", name)};
    }

    // The name that EMQX's "${name}" reads, if the output has it. Without it, EMQX has a default.
    [[nodiscard]] std::string name_in_output(const std::string& setting) const {
        std::string path;
        std::string root;
        re2::RE2::FullMatch(setting, R"(\$\{\.?((\w+)[^}]*)\})", &path, &root);
        const bool field = root == "qos" || root == "flags" || root == "pub_props" ||
                           root == "payload" || root == "client_attrs";
        return statement_.selects(root) || (field && statement_.passes_fields()) ? path : "";
    }

    // An empty one is EMQX's default, "${qos}". It is always written, since the defaults differ.
    void set_qos(const Block& given, NativeAction& made) {
        const bool emqx = dialect_ == Dialect::kEmqx;
        const std::string qos = emqx && given.empty() ? "${qos}" : given.text;
        if (qos == "1" || qos == "2") {
            made.members.raw("qos", qos);
            return;
        }
        if ((qos == "-1" || (name_in_output(qos) == "qos" && !statement_.selects("qos"))) &&
            !statement_.has_qos(true)) {
            notes_.add(statement_.has_qos(false) ? Note::Kind::kDiffers : Note::Kind::kChanged,
                       "an event has no QoS, so the republish always has QoS 0");
        } else if (emqx && qos == "-1") {
            made.members.text("qos", "${$.qos}");
            return;
        } else if (emqx && qos.starts_with("${") && name_in_output(qos).empty()) {
            notes_.changed("the rule does not select " + qos + ", so the republish has QoS 0");
        } else if (qos.starts_with("${")) {
            made.members.text("qos", templates_.text(qos));
            return;
        } else if (qos != "0" && !given.empty()) {
            notes_.cannot("the QoS of the republish is not written as 0, 1 or 2, so it is 0");
        }
        made.members.raw("qos", "0");
    }

    void set_retain(const Block& given, NativeAction& made) {
        Block retain = given;
        if (dialect_ == Dialect::kEmqx && (given.empty() || given.text.starts_with("${"))) {
            const std::string name = name_in_output(given.empty() ? "${retain}" : given.text);
            retain.text = statement_.selects(name) ? statement_.value_of(name) : "";
            if (!name.empty() && !retain.flag()) {
                return notes_.cannot("retain cannot come from a template, so nothing is retained");
            }
        }
        if (read_switch(retain, false, notes_)) {
            made.members.raw("retain", "true");
        }
    }

    NativeAction republish(const Block& theirs) {
        report_other_keys(theirs,
                          "topic target_topic qos target_qos retain target_retain payload "
                          "payload_tmpl user_properties direct_dispatch roleArn topicType",
                          "the republish", notes_);
        std::string topic = theirs.child({"topic", "target_topic"}).text;
        topic.erase(0, dialect_ == Dialect::kAws && topic.starts_with("$$") ? 1 : 0);
        NativeAction made{"republish", Members().text("topic", templates_.text(topic, true))};
        if (topic.starts_with("$aws/")) {
            notes_.differs("no service of the hub reads " + topic + ", so an app must");
        }
        set_qos(theirs.child({"qos", "target_qos"}), made);
        set_retain(theirs.child({"retain", "target_retain"}), made);
        const Block& properties = theirs["user_properties"];
        if (properties.text.find("pub_props") != std::string::npos ||
            !name_in_output(properties.key.empty() ? "${user_properties}" : properties.text)
                 .empty()) {
            notes_.cannot("the properties of the republish; name each one in user_properties");
        }
        if (read_switch(theirs["direct_dispatch"], false, notes_)) {
            notes_.differs("direct_dispatch: what is republished passes through the rules here");
        }
        if (dialect_ == Dialect::kEmqx) {
            const Block& payload = theirs.child({"payload", "payload_tmpl"});
            templates_.set_body(payload.key.empty() ? "${payload}" : payload.text, made);
        }
        return made;
    }

    NativeAction http(const ForeignAction& theirs) {
        const HttpSettings settings = read_http_settings(from_.whole, theirs, notes_);
        const std::string& url = settings.url;
        const std::string sink = theirs.name.empty()
                                     ? id_ + "-http" + std::to_string(made_.sinks.size() + 1)
                                     : identifier_of(theirs.name);
        const std::size_t slash = url.rfind('/', url.find("${"));
        const std::size_t fixed = url.find("${") == std::string::npos ? url.size() : slash;
        if (re2::RE2::PartialMatch(url, R"(^(\w+://)?[^/]*\$\{)")) {
            notes_.refuse("the host of a sink cannot come from a template");
        }
        std::string path = url.substr(std::min(fixed, url.size())) + settings.path;
        path.insert(0, path.empty() || path.starts_with('/') ? "" : "/");
        if (path.find("${") != std::string::npos) {
            const bool levels = re2::RE2::PartialMatch(path, R"(\$\{\.?topic(\(\))?\})");
            notes_.add(levels ? Note::Kind::kDiffers : Note::Kind::kCheck,
                       "a value in the path is percent-encoded here, and so are its slashes");
        }
        NativeAction made{"http", Members().text("sink", sink).text("path", templates_.text(path))};
        made.members.text("method", absl::AsciiStrToUpper(settings.method));
        templates_.set_body(settings.body, made);
        add_sink(sink, url.substr(0, fixed), settings, made);
        return made;
    }

    void add_sink(const std::string& sink, const std::string& url, const HttpSettings& settings,
                  NativeAction& action) {
        Members fixed;
        Members computed;
        for (const auto& [name, value] : settings.headers) {
            const bool secret = re2::RE2::PartialMatch(name, "(?i)auth|key|token|secret|cookie");
            const bool hidden = value.find(kUnresolved) != std::string::npos ||
                                value.find("get_secret(") != std::string::npos;
            if (!hidden && value.find("${") != std::string::npos) {
                computed.text(name, templates_.text(value));
            } else if (hidden || secret) {
                fixed.raw(name, from_environment(sink, name, notes_));
            } else if (lower_case(name) == "host") {
                notes_.cannot("the header Host, which is always that of the URL here");
            } else if (!re2::RE2::FullMatch(name, "(?i)connection|keep-alive")) {
                fixed.raw(name, json_string(value));
            }
        }
        const bool known = re2::RE2::FullMatch(url, "https?://[^@‹]+");
        Members made;
        made.text("sink", sink)
            .raw("url", known ? json_string(url) : from_environment(sink, "URL", notes_));
        made_.sinks[sink] =
            made.object("headers", fixed).object("tls", settings.tls.members()).json();
        action.members.object("headers", computed);
    }

    Dialect dialect_;
    const Export& from_;
    std::string id_;
    Statement& statement_;
    Notes& notes_;
    ForeignTemplates templates_;
    NativeActions made_;
};

}  // namespace

NativeActions convert_actions(Dialect dialect, const Export& from, const ForeignRule& rule,
                              const std::string& id, Statement& statement, Notes& notes) {
    return ActionConverter(dialect, from, id, statement, notes).run(rule);
}

}  // namespace causeway::rules

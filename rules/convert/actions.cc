#include "rules/convert/actions.h"

#include <algorithm>
#include <utility>

#include <re2/re2.h>

#include "rules/convert/http_actions.h"
#include "rules/engine/fields.h"
#include "rules/engine/value.h"

namespace causeway::rules {
namespace {

// What is read of an action that fills a log, and then how and where its records were sent.
constexpr std::string_view kStreamActionKeys =
    "topic topicName streamName pulsar_topic message key partitionKey payload_template "
    "payload_tmpl "
    "enable connector $resource roleArn role destinationArn clientProperties instance region "
    "regionName projectName type compression required_acks max_batch_bytes max_inflight buffer "
    "query_mode sync_query_timeout partition_count_refresh_interval resource_opts";

// A JSON object, member by member.
class Members {
public:
    Members& raw(std::string_view key, std::string_view json) {
        text_.append(text_.empty() ? "" : ", ").append(json_string(key)).append(": ").append(json);
        return *this;
    }
    // An empty one is left out.
    Members& text(std::string_view key, std::string_view value) {
        return value.empty() ? *this : raw(key, json_string(value));
    }
    Members& object(std::string_view key, const Members& value) {
        return value.text_.empty() ? *this : raw(key, value.json());
    }
    [[nodiscard]] std::string json() const { return "{" + text_ + "}"; }

private:
    std::string text_;
};

struct NativeAction {
    std::string kind;
    Members members;
    std::string body{};  // empty: the output
    bool whole = true;   // the other product sends all of its output
};

std::string upper_case(std::string text) {
    std::transform(text.begin(), text.end(), text.begin(), [](char c) {
        return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    });
    return text;
}

class ActionConverter {
public:
    ActionConverter(Dialect dialect, const Export& from, std::string id, Statement& statement,
                    Notes& notes)
        : dialect_(dialect),
          from_(from),
          id_(std::move(id)),
          statement_(statement),
          notes_(notes) {}

    NativeActions run(const ForeignRule& rule) {
        std::vector<NativeAction> actions;
        actions.reserve(rule.actions.size());
        for (const ForeignAction& theirs : rule.actions) {
            if (!switched_off(theirs)) {
                actions.push_back(action(theirs));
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
            made_.actions.push_back(json_of(one, statement_.carries() ? "${body}" : ""));
        }
        on_error_ = true;
        for (const ForeignAction& theirs : rule.error_actions) {
            if (switched_off(theirs)) {
                continue;
            }
            notes_.check("an error action gets the envelope of docs/formats/rule-file.md");
            NativeAction one = action(theirs);
            made_.error_actions.push_back(json_of(one, ""));
        }
        return std::move(made_);
    }

private:
    static std::string json_of(NativeAction& action, std::string_view output) {
        action.members.text("body", action.body.empty() ? output : action.body);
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

    NativeAction action(const ForeignAction& theirs) {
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
        if (dialect_ == Dialect::kTencent && (kind == "forward" || kind == "cmqqueue")) {
            notes_.differs("the output is sent as it is, without Tencent's envelope");
        }
        if (kind == "http" || kind == "webhook" || kind == "forward" ||
            kind == "data_to_webserver") {
            return http(theirs);
        }
        if (re2::RE2::FullMatch(kind,
                                "(data_to_)?(c?kafka|confluent|kinesis|pulsar|azure_event_hub|"
                                "datahub)(_producer)?")) {
            return stream(theirs, kind);
        }
        const Block& target = settings.child({"queueUrl", "queueName", "targetArn", "streamName",
                                              "deliveryStreamName", "functionArn", "tableName",
                                              "bucketName", "topic"});
        const std::string given = target.children.empty() ? target.text : target["name"].text;
        const std::string name = last_name(given.empty() ? theirs.name : given, theirs.kind);
        if (kind != "sqs" && kind != "cmqqueue") {
            notes_.cannot("the hub has no " + theirs.kind +
                          " action, so the output waits in the queue '" + name +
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
            notes_.cannot("the fallback_actions; a stream that has no room refuses the publish");
        }
        if (!own["local_topic"].empty()) {
            notes_.cannot("the local_topic; add it to the captures of the stream");
        }
        const Block& inner = own.child({"parameters", "kafka"});
        return inner.empty() ? own : inner;
    }

    NativeAction stream(const ForeignAction& theirs, const std::string& kind) {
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
        if (dialect_ == Dialect::kTencent) {
            notes_.differs("the output is sent as it is, without Tencent's envelope");
        }
        std::string key = message["key"].text + settings.child({"key", "partitionKey"}).text;
        if (kind == "data_to_kafka" && key.find("${") == std::string::npos) {
            key = key.empty() || key == "none" ? "" : "${" + key + "}";  // it names a field
        }
        if (key.empty()) {
            notes_.check("the action names no key, so a record's key is its message's topic");
        }
        NativeAction made{"stream", Members().text("name", name).text("key", text(key, false))};
        set_body(message["value"].text + settings.child({"payload_template", "payload_tmpl"}).text,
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

    void set_body(const std::string& theirs, NativeAction& made) {
        made.body = text(theirs, false);
        made.whole = theirs.empty() || theirs.find("${.}") != std::string::npos;
    }

    // An empty one is EMQX's default, "${qos}".
    void set_qos(const Block& given, NativeAction& made) {
        const bool emqx = dialect_ == Dialect::kEmqx;
        const std::string qos = emqx && given.empty() ? "${qos}" : given.text;
        if (qos == "1" || qos == "2") {
            made.members.raw("qos", qos);
        } else if ((qos == "-1" || (name_in_output(qos) == "qos" && !statement_.selects("qos"))) &&
                   !statement_.has_qos(true)) {
            notes_.add(statement_.has_qos(false) ? Note::Kind::kDiffers : Note::Kind::kChanged,
                       "an event has no QoS, so the republish always has QoS 0");
        } else if (emqx && qos == "-1") {
            made.members.text("qos", "${$.qos}");
        } else if (emqx && qos.starts_with("${") && name_in_output(qos).empty()) {
            notes_.changed("the rule does not select " + qos + ", so the republish has QoS 0");
        } else if (qos.starts_with("${")) {
            made.members.text("qos", text(qos, false));
        } else if (qos != "0" && !given.empty()) {
            notes_.cannot("the QoS of the republish is not written as 0, 1 or 2, so it is 0");
        }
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
        NativeAction made{"republish", Members().text("topic", text(topic, true))};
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
            set_body(payload.key.empty() ? "${payload}" : payload.text, made);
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
        NativeAction made{"http", Members().text("sink", sink).text("path", text(path, false))};
        made.members.text("method", upper_case(settings.method));
        set_body(settings.body, made);
        add_sink(sink, url.substr(0, fixed), settings, made);
        return made;
    }

    // A secret stays out of the rule file.
    std::string from_environment(const std::string& sink, const std::string& what) {
        std::string variable = upper_case(identifier_of("CAUSEWAY_SINK_" + sink + "_" + what));
        std::replace_if(
            variable.begin(), variable.end(), [](char c) { return c == '-' || c == '.'; }, '_');
        notes_.check("the sink '" + sink + "' reads its " + what + " from the hub's variable " +
                     variable);
        return Members().text("env", variable).json();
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
                computed.text(name, text(value, false));
            } else if (hidden || secret) {
                fixed.raw(name, from_environment(sink, name));
            } else if (lower_case(name) == "host") {
                notes_.cannot("the header Host, which is always that of the URL here");
            } else if (!re2::RE2::FullMatch(name, "(?i)connection|keep-alive")) {
                fixed.raw(name, json_string(value));
            }
        }
        Members tls;
        tls.text("ca_file", settings.ca_file);
        tls.text("cert_file", settings.cert_file).text("key_file", settings.key_file);
        if (settings.verify == false) {
            tls.raw("verify", "false");
        }
        const bool known = re2::RE2::FullMatch(url, "https?://[^@‹]+");
        Members made;
        made.text("sink", sink)
            .raw("url", known ? json_string(url) : from_environment(sink, "URL"));
        made_.sinks[sink] = made.object("headers", fixed).object("tls", tls).json();
        action.members.object("headers", computed);
    }

    // Their template as ours. In a topic their values may hold several levels.
    std::string text(std::string_view theirs, bool topic) {
        if (theirs.find(kUnresolved) != std::string_view::npos) {
            notes_.refuse(from_.tool + " computes a part of an action: write its value in");
        } else if (theirs.find("$${") != std::string_view::npos) {
            notes_.refuse("an action has a $ just before ${…}, which a template here cannot say");
        }
        std::string ours;
        while (!theirs.empty()) {
            const std::size_t open = theirs.find("${");
            const std::size_t close = theirs.find('}', open);
            if (close == std::string_view::npos) {
                return ours.append(theirs);
            }
            const std::string inside(theirs.substr(open + 2, close - open - 2));
            ours.append(theirs.substr(0, open)).append("${");
            ours += dialect_ == Dialect::kEmqx ? emqx_value(inside) : cloud_value(inside);
            ours += topic ? ":levels}" : "}";
            theirs.remove_prefix(close + 1);
        }
        return ours;
    }

    // "$.payload.t" if the expression is a field of the message or a path in it; else empty.
    static std::string message_path(const std::string& ours) {
        std::string root;
        std::string rest;
        const bool path = re2::RE2::FullMatch(
            ours, R"((\w+)(?:\(\))?((?:\.\w+|\[-?\d+\]|\['[^'\]}]*'\])*))", &root, &rest);
        root = root == "raw_payload" ? "payload" : root;
        return path && find_field(root) ? "$." + root + rest : "";
    }

    std::string emqx_value(const std::string& theirs) {
        std::string path = theirs.substr(theirs.size() > 1 && theirs[0] == '.' ? 1 : 0);
        const std::string root = path.substr(0, path.find_first_of(".["));
        if (statement_.selects_payload_as(root)) {
            return "$.payload" + path.substr(root.size());
        }
        if (statement_.outputs_element(root) && path[root.size()] != '[') {
            return path == root ? "." : path.substr(root.size() + 1);
        }
        if (path == "." || statement_.selects(root)) {
            return path;
        }
        std::string ours = message_path(statement_.expression(path));
        if (ours.empty()) {
            notes_.refuse("an action has ${" + theirs + "}: select that value under a name");
        } else if (!statement_.passes_fields()) {
            notes_.differs("the rule does not select ${" + theirs +
                           "}, so EMQX writes 'undefined'; here it is that of the message");
        }
        return ours;
    }

    std::string cloud_value(const std::string& theirs) {
        const std::string function = lower_case(theirs);
        const bool is_call = function == "productid" || function == "devicename";
        const std::string ours = dialect_ != Dialect::kAws && statement_.selects(theirs)
                                     ? statement_.value_of(theirs)
                                     : statement_.expression(is_call ? theirs + "()" : theirs);
        std::string path = message_path(ours);
        if (path.empty() && on_error_) {
            notes_.refuse("an error action cannot compute ${" + theirs + "}");
        }
        return path.empty() ? statement_.carry(ours) : path;
    }

    Dialect dialect_;
    const Export& from_;
    std::string id_;
    Statement& statement_;
    Notes& notes_;
    NativeActions made_;
    bool on_error_ = false;
};

}  // namespace

std::string identifier_of(std::string_view name) {
    std::string id(name.substr(0, 100));
    re2::RE2::GlobalReplace(&id, R"([^\w.-]+)", "-");
    return id;
}

NativeActions convert_actions(Dialect dialect, const Export& from, const ForeignRule& rule,
                              const std::string& id, Statement& statement, Notes& notes) {
    return ActionConverter(dialect, from, id, statement, notes).run(rule);
}

}  // namespace causeway::rules

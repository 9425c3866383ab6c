#include "rules/convert/actions.h"

#include <algorithm>
#include <utility>

#include <re2/re2.h>

#include "rules/engine/fields.h"
#include "rules/engine/value.h"

namespace causeway::rules {
namespace {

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
    [[nodiscard]] bool empty() const { return text_.empty(); }
    [[nodiscard]] std::string json() const { return "{" + text_ + "}"; }

private:
    std::string text_;
};

struct NativeAction {
    std::string kind;
    Members members;
    std::string body{};  // empty: the output
};

std::string upper_case(std::string text) {
    std::transform(text.begin(), text.end(), text.begin(), [](char c) {
        return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    });
    return text;
}

class ActionConverter {
public:
    ActionConverter(Dialect dialect, const Block& whole, std::string id, Statement& statement,
                    Notes& notes)
        : dialect_(dialect),
          whole_(whole),
          id_(std::move(id)),
          statement_(statement),
          notes_(notes) {}

    NativeActions run(const ForeignRule& rule) {
        std::vector<NativeAction> actions;
        actions.reserve(rule.actions.size());
        for (const Block& theirs : rule.actions) {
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
            made_.actions.push_back(json_of(one, statement_.carries() ? "${body}" : ""));
        }
        on_error_ = true;
        for (const Block& theirs : rule.error_actions) {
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

    bool switched_off(const Block& theirs) {
        const bool named = theirs.kind == Block::Kind::kText;
        const bool off =
            theirs["status"].text == "STOP" ||
            (named &&
             (whole_.search({"actions", theirs.key, theirs.text})["enable"].text == "false" ||
              whole_.search({"bridges", theirs.key, theirs.text})["enable"].text == "false"));
        if (off) {
            notes_.check("the " + theirs.key + " action is switched off there, and is left out");
        }
        return off;
    }

    NativeAction action(const Block& theirs) {
        if (theirs.is("republish")) {
            return republish(theirs);
        }
        if (theirs.is("console") || theirs.is("inspect")) {
            made_.sinks["console"] = R"({"sink": "console", "type": "console"})";
            return {"console", Members().text("sink", "console")};
        }
        if (theirs.is("http") || theirs.is("webhook") || theirs.is("forward") ||
            theirs.is("data_to_webserver")) {
            return http(theirs);
        }
        const Block& target =
            theirs.child({"queueUrl", "queueName", "targetArn", "streamName", "deliveryStreamName",
                          "functionArn", "tableName", "bucketName", "topic"});
        const std::string given = target.children.empty() ? target.text : target["name"].text;
        const std::string name = last_name(given.empty() ? theirs.text : given, theirs.key);
        if (!theirs.is("sqs") && !theirs.is("cmqqueue")) {
            notes_.cannot("the hub has no " + theirs.key +
                          " action, so the output waits in the queue '" + name +
                          "' for an app to take it there");
        } else if (theirs["useBase64"].text == "true" || dialect_ == Dialect::kTencent) {
            notes_.check("the queue gets the output as it is, without base64 or an envelope");
        }
        return queue(name);
    }

    // Of a URL, an ARN or a reference such as aws_sqs_queue.alarms.url.
    [[nodiscard]] std::string last_name(const std::string& text, const std::string& kind) const {
        std::string name = text.substr(text.find_last_of("/:") + 1);
        if (text.find(kUnresolved) != std::string::npos) {
            name.clear();
            re2::RE2::PartialMatch(text, R"(\.([\w-]+))", &name);
            notes_.check("Terraform computes the name of a target, which is taken to be '" + name +
                         "'");
        }
        return identifier_of(name.empty() ? id_ + "-" + kind : name);
    }

    static NativeAction queue(const std::string& name) {
        return {"queue", Members().text("name", name)};
    }

    NativeAction republish(const Block& theirs) {
        std::string topic = theirs.child({"topic", "target_topic"}).text;
        topic.erase(0, topic.starts_with("$$") ? 1 : 0);
        NativeAction made{"republish", Members().text("topic", text(topic, true))};
        const std::string& qos = theirs.child({"qos", "target_qos"}).text;
        if (qos == "1" || qos == "2") {
            made.members.raw("qos", qos);
        } else if (qos.starts_with("${") || qos == "-1" ||
                   (qos.empty() && dialect_ == Dialect::kEmqx)) {
            made.members.text("qos", qos.starts_with("${") ? text(qos, false) : "${$.qos}");
        }
        const std::string& retain = theirs["retain"].text;
        if (retain == "true") {
            made.members.raw("retain", "true");
        } else if (retain.starts_with("${")) {
            notes_.cannot("retain cannot come from a template, so nothing is retained");
        }
        const std::string& properties = theirs["user_properties"].text;
        if (!theirs["headers"].empty() || !theirs["mqtt_properties"].empty() ||
            (!properties.empty() && statement_.selects("user_properties")) ||
            properties.find("pub_props") != std::string::npos) {
            notes_.cannot("the properties of the republish; name each one in user_properties");
        }
        if (dialect_ == Dialect::kEmqx) {
            const Block& payload = theirs.child({"payload", "payload_tmpl"});
            made.body = text(payload.key.empty() ? "${payload}" : payload.text, false);
        }
        return made;
    }

    // EMQX names an action that stands elsewhere in the export, and that a connector.
    NativeAction http(const Block& theirs) {
        const Block* settings = &theirs;
        Block headers;
        std::string url = theirs.child({"url", "api"}).text;
        if (theirs.kind == Block::Kind::kText) {
            const Block& action = whole_.search({"actions", "http", theirs.text});
            const Block& bridge = whole_.search({"bridges", theirs.key, theirs.text});
            settings = action.empty() ? &bridge : &action["parameters"];
            const Block& connector =
                whole_.search({"connectors", "http", action["connector"].text});
            url = (action.empty() ? bridge : connector)["url"].text;
            headers = connector["headers"];
        }
        for (const Block& resource : whole_["resources"].children) {
            url = resource["id"].text == theirs["$resource"].text ? resource["config"]["url"].text
                                                                  : url;
        }
        for (const Block& own : (*settings)["headers"].children) {
            std::erase_if(headers.children, [&](const Block& other) {
                return !own.key.empty() && lower_case(other.key) == lower_case(own.key);
            });
            headers.children.push_back(own);
        }
        const std::string sink = theirs.kind == Block::Kind::kText
                                     ? identifier_of(theirs.text)
                                     : id_ + "-http" + std::to_string(made_.sinks.size() + 1);
        const std::size_t slash = url.rfind('/', url.find("${"));
        const std::size_t fixed = url.find("${") == std::string::npos ? url.size() : slash;
        std::string path = url.substr(std::min(fixed, url.size())) + (*settings)["path"].text;
        path.insert(0, path.empty() || path.starts_with('/') ? "" : "/");
        NativeAction made{"http", Members().text("sink", sink).text("path", text(path, false))};
        made.members.text("method", upper_case((*settings)["method"].text));
        made.body = text((*settings)["body"].text, false);
        add_sink(sink, url.substr(0, fixed), *settings, headers, made);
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

    void add_sink(const std::string& sink, const std::string& url, const Block& settings,
                  const Block& headers, NativeAction& action) {
        Members fixed;
        Members computed;
        const auto add = [&](const std::string& name, const std::string& value) {
            if (re2::RE2::PartialMatch(name, "(?i)auth|key|token|secret|cookie")) {
                fixed.raw(name, from_environment(sink, name));
            } else if (value.find("${") != std::string::npos) {
                computed.text(name, text(value, false));
            } else if (!re2::RE2::FullMatch(name, "(?i)connection|keep-alive|host")) {
                fixed.text(name, value);
            }
        };
        for (const Block& header : headers.children) {
            header.key.empty() ? add(header["key"].text, header["value"].text)
                               : add(header.key, header.text);
        }
        for (const Block& header : settings.children) {
            if (header.is("http_header")) {
                add(header["key"].text, header["value"].text);
            }
        }
        if (!settings["auth"].empty() || !settings["token"].empty()) {
            notes_.cannot("the signature of the requests; a sink has a signature of its own");
        }
        const bool known = re2::RE2::FullMatch(url, "https?://[^@‹]+");
        Members made;
        made.text("sink", sink)
            .raw("url", known ? json_string(url) : from_environment(sink, "URL"));
        made_.sinks[sink] = (fixed.empty() ? made : made.raw("headers", fixed.json())).json();
        if (!computed.empty()) {
            action.members.raw("headers", computed.json());
        }
    }

    // Their template as ours. In a topic their values may hold several levels.
    std::string text(std::string_view theirs, bool topic) {
        if (theirs.find(kUnresolved) != std::string_view::npos) {
            notes_.refuse("Terraform computes a part of an action: write its value in");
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
        if (path == "." || statement_.selects(root)) {
            return path;
        }
        std::string ours = message_path(statement_.expression(path));
        if (ours.empty()) {
            notes_.refuse("an action has ${" + theirs + "}: select that value under a name");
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
    const Block& whole_;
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
    return ActionConverter(dialect, from.whole, id, statement, notes).run(rule);
}

}  // namespace causeway::rules

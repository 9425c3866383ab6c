#include "rules/convert/statement.h"
#include "rules/convert/aws_shadows.h"

#include <algorithm>
#include <utility>

#include "rules/sql/parser.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

sql::Grammar grammar_of(Dialect dialect) {
    return dialect == Dialect::kEmqx ? sql::Grammar::kEmqx : sql::Grammar::kAws;
}

// Where the first character of an expression stands. An operator's own offset is its symbol's.
std::uint32_t beginning_of(const sql::Query& query, sql::ExprId id) {
    const sql::Expr& expr = query.nodes[id];
    return expr.args.empty() ? expr.offset
                             : std::min(expr.offset, beginning_of(query, expr.args[0]));
}

// Where our event does not come exactly when theirs does.
void report_event(EventKind kind, Notes& notes) {
    if (kind == EventKind::kClientConnack) {
        notes.differs("a CONNECT that the gateway refuses by itself causes no event here");
    } else if (kind == EventKind::kMessageDelivered) {
        notes.check("a message at QoS 0 causes no event here");
    } else if (kind == EventKind::kMessageDropped) {
        notes.check("docs/rules/rules.md says which dropped messages cause an event here");
    } else if ((mask_of(kind) & kAlarmEvents) != 0) {
        notes.differs("the hub has alarms of its own, which docs/reference/alarms.md lists");
    }
}

// One event of ours stands for EMQX's two about dropped messages. Result: the condition that leaves
// out the one that the sources do not name, or empty. An item may have given `reason` EMQX's words.
std::string only_named_drops(const std::vector<sql::Source>& sources) {
    bool unwanted = false;
    bool undelivered = false;
    for (const sql::Source& source : sources) {
        if (event_of(source.filter) == EventKind::kMessageDropped) {
            (source.filter.ends_with("delivery_dropped") ? undelivered : unwanted) = true;
        }
    }
    if (unwanted == undelivered) {
        return {};
    }
    return unwanted ? "NOT str(reason) IN ('inbox_full', 'queue_full', 'expired', 'cleared')"
                    : "NOT reason = 'no_subscribers'";
}

// The filter of ours that stands for one of theirs.
std::string source_for(const std::string& filter, Notes& notes) {
    if (const auto event = event_of(filter)) {
        if (name(*event) != filter) {
            notes.changed(filter + " is " + std::string(name(*event)));
        }
        if (filter.starts_with("$aws/") && !filter.ends_with("/+") && !filter.ends_with("/#")) {
            notes.refuse("an event of one client: use + in " + filter +
                         ", and test clientId in WHERE");
        }
        report_event(*event, notes);
        return std::string(name(*event));
    }
    if (const auto shadow = aws_shadow_source(filter)) {
        if (shadow->source.empty()) {
            notes.refuse(
                "of a shadow, rules get only requests and update/documents: read that in "
                "the place of " +
                filter + ", where the state is current.state");
        } else {
            notes.changed(filter + " is " + shadow->source +
                          ", which has the things of all products");
        }
        return shadow->source;
    }
    if (filter == "message.publish") {
        return "#";
    }
    if (filter.starts_with("$events/") || filter.starts_with("$aws/events/") ||
        filter.starts_with("$bridges/")) {
        notes.refuse("the hub has no source " + filter + "; docs/rules/rules.md lists its events");
    } else if (filter.find("${") != std::string::npos) {
        notes.refuse("the source " + filter + " has a variable: write its value in");
    } else if (filter.starts_with("$SYS/")) {
        notes.differs("nothing is published to " + filter +
                      "; docs/rules/rules.md lists the hub's events");
    } else if ((filter.starts_with("$aws/") && !filter.starts_with("$aws/rules")) ||
               filter.starts_with("/as/") || filter.starts_with("$state/") ||
               filter.starts_with("$shadow/")) {
        notes.check("the hub itself publishes nothing to " + filter + ", so a client must");
    }
    return filter;
}

// AWS IoT has a level for the kind of event, which a wildcard can cover.
void spell_out_aws_events(std::vector<sql::Source>& sources) {
    for (std::size_t i = 0; i < sources.size(); ++i) {
        for (const auto& [group, word] :
             {std::pair("presence", "connected"), std::pair("subscriptions", "subscribed")}) {
            const std::string above = "$aws/events/" + std::string(group) + "/";
            if (sources[i].filter == above + "#" || sources[i].filter == above + "+/+") {
                const std::string opposite = word[0] == 'c' ? "dis" : "un";
                sources[i].filter = above + word + "/+";
                sources.push_back({above + opposite + word + "/+", sources[i].offset});
            }
        }
    }
}

}  // namespace

Statement::Statement(Dialect dialect, std::string_view text, Notes& notes, std::string_view prefix)
    : dialect_(dialect), notes_(notes) {
    auto parsed = sql::parse(text, grammar_of(dialect));
    if (!parsed) {
        notes.refuse("line " + std::to_string(parsed.error().line) + ", column " +
                     std::to_string(parsed.error().column) +
                     " of the SQL: " + parsed.error().message);
        return;
    }
    query_ = std::move(*parsed);
    spell_out_aws_events(query_.sources);
    Rewriter rewriter(dialect, query_, notes);
    if (!prefix.empty()) {
        hide_prefix(rewriter, prefix);
    }
    if (query_.loop) {
        rewrite_loop(rewriter);
    }
    rewrite_items(rewriter);
    report_late_star(text);
    rewrite_star(rewriter);
    rewrite_sources();
    if (query_.loop) {  // WHERE comes before the elements, so there the name is the array's
        rewriter.forget_aliases();
        rewriter.substitute(query_.loop->name, rewriter.array(query_.loop->over));
    }
    std::string where = only_named_drops(query_.sources);
    if (const auto shadow = aws_shadow_source(query_.sources[0].filter)) {
        where = shadow->condition;
        if (query_.sources.size() > 1) {
            notes.refuse("a shadow's topic must be the only source");
        }
    }
    if (query_.where) {
        where.append(where.empty() ? "" : " AND ").append(rewriter.condition(*query_.where).text);
    }
    if (!where.empty()) {
        rest_.push_back(
            {"WHERE " + tidy(where), query_.where ? beginning_of(query_, *query_.where) : 0});
    }
    hides_field_ = dialect != Dialect::kEmqx && rewriter.reads_fields() &&
                   std::any_of(columns_.begin(), columns_.end(), [](const Column& column) {
                       return find_field(column.name[0]).has_value();
                   });
    schemas_ = rewriter.schemas();
}

void Statement::hide_prefix(Rewriter& rewriter, std::string_view prefix) {
    if (query_.sources.size() > 1) {
        return notes_.differs("the topic of a bridge's message begins with bridges/ and its name");
    }
    const Sql topic{"substr(topic(), " + std::to_string(prefix.size()) + ")", StaticType::kText};
    rewriter.substitute("topic", topic);
    const auto named_so = [](const sql::Item& item) {
        return !item.alias.empty() && item.alias[0] == "topic";
    };
    if (query_.star && std::ranges::none_of(query_.items, named_so)) {
        columns_.push_back({{"topic"}, topic, UINT32_MAX});
    }
}

void Statement::rewrite_loop(Rewriter& rewriter) {
    const sql::Loop& loop = *query_.loop;
    if (dialect_ != Dialect::kEmqx) {
        return notes_.refuse("FOREACH is EMQX's: convert this with --from emqx");
    }
    for (const sql::Item& item : loop.before) {
        if (!item.alias.empty()) {
            notes_.changed("FOREACH has one array, so '" + item.alias[0] + "' is written out");
            rewriter.substitute(item.alias[0], rewriter.rewrite(item.expr));
        }
    }
    const std::string element = sql::print_name(loop.name);
    loop_ = Piece{"FOREACH " + tidy(rewriter.array(loop.over).text) +
                      (loop.name == "item" ? "" : " AS " + element),
                  loop.offset};
    rewriter.substitute(loop.name, {element});
    if (loop.in_case) {
        rest_.push_back({"INCASE " + tidy(rewriter.condition(*loop.in_case).text),
                         beginning_of(query_, *loop.in_case)});
    }
    if (query_.items.empty()) {
        difference_ = "without DO the output is the element, and lacks the fields around it";
    }
}

// Without AS, EMQX keeps a value under its whole path, and the others under its last name.
std::vector<std::string> Statement::name_of(const sql::Item& item, std::size_t index) const {
    const sql::Expr& expr = query_.nodes[item.expr];
    if (!item.alias.empty()) {
        return item.alias;
    }
    std::vector<std::string> name{expr.text};
    for (const sql::Segment& step : expr.segments) {
        if (step.kind == sql::Segment::Kind::kName) {
            name.push_back(step.name);
        } else {
            notes_.differs(sql::print(query_, item.expr) + " is selected without its index");
        }
    }
    if (expr.kind == sql::ExprKind::kCall && !query_.value) {
        notes_.check("an item without a name is called " + expr.text);
    }
    if (expr.kind == sql::ExprKind::kPath || expr.kind == sql::ExprKind::kCall) {
        return dialect_ == Dialect::kEmqx ? name : std::vector{name.back()};
    }
    name = {"column" + std::to_string(index + 1)};
    if (!query_.value) {
        notes_.check("an item without a name is called " + name[0]);
    }
    return name;
}

void Statement::rewrite_items(Rewriter& rewriter) {
    for (std::size_t i = 0; i < query_.items.size(); ++i) {
        const sql::Item& item = query_.items[i];
        Column column{name_of(item, i), rewriter.item(item.expr), item.offset};
        if (column.value.missing) {
            notes_.cannot("the hub has no field " + sql::print(query_, item.expr) +
                          ", so the output lacks it");
            continue;
        }
        const bool added_to = std::ranges::any_of(query_.items, [&](const auto& other) {
            return other.alias.size() > 1 && other.alias[0] == column.name[0];
        });
        if (column.value.whole_payload && added_to) {
            column.value = rewriter.parsed(item.expr);
        } else if (column.value.whole_payload && dialect_ == Dialect::kEmqx) {
            notes_.changed("the payload as a whole is text, so it is raw_payload()");
        }
        // What is selected whole already holds its parts.
        const auto above = std::find_if(columns_.begin(), columns_.end(), [&](const Column& other) {
            return other.name.size() == 1 && other.name[0] == column.name[0];
        });
        if (above != columns_.end() && item.alias.empty() && !added_to) {
            if (dialect_ != Dialect::kEmqx && above->value.text != column.value.text) {
                notes_.differs("two items are called " + column.name[0] +
                               ", and the first is kept; name them with AS");
            }
            continue;
        }
        if (dialect_ == Dialect::kEmqx) {
            rewriter.add_alias(column.name, column.value);
        }
        columns_.push_back(std::move(column));
    }
}

void Statement::rewrite_star(Rewriter& rewriter) {
    if (!query_.star) {
        return;
    }
    if (dialect_ != Dialect::kEmqx) {
        sql::Expr star;
        star.kind = sql::ExprKind::kPath;
        star.text = "*";
        query_.nodes.push_back(std::move(star));
        star_ = rewriter.rewrite(static_cast<sql::ExprId>(query_.nodes.size() - 1)).text;
        notes_.changed("* is the payload, and other items are merged into it");
        if (rewriter.reads_events()) {
            difference_ = "* lacks sessionIdentifier, and principalIdentifier is the user name";
        }
        for (const Column& column : columns_) {
            if (column.name.size() > 1) {
                notes_.check("what is selected into " + column.name[0] +
                             " replaces that member of the payload as a whole");
            }
        }
        return;
    }
    difference_ =
        "* has the fields of docs/rules/rules.md, such as retain and received_at, and not EMQX's";
    if (!selects("payload") && !rewriter.reads_events()) {
        columns_.push_back({{"payload"}, {"raw_payload()", StaticType::kText, true}, 0});
    }
}

// Here an item replaces what * has under its name, wherever it stands.
void Statement::report_late_star(std::string_view text) {
    if (!query_.star || columns_.empty() || text.find('*') < columns_[0].offset) {
        return;
    }
    if (dialect_ != Dialect::kEmqx) {
        return notes_.check("an item before * replaces the member of the payload with its name");
    }
    for (const Column& column : columns_) {
        const std::string& root = column.name[0];
        if (find_field(root) && column.value.text != root && !column.value.whole_payload) {
            notes_.differs("a * behind the item " + root + " replaces it only in EMQX");
        }
    }
}

void Statement::rewrite_sources() {
    std::string list;
    for (const sql::Source& source : query_.sources) {
        const std::string filter = source_for(source.filter, notes_);
        list.append(list.empty() ? "" : ", ").append(sql::print_string(filter));
    }
    rest_.push_back({"FROM " + list, query_.sources[0].offset});
}

bool Statement::selects(std::string_view name) const {
    return std::any_of(columns_.begin(), columns_.end(),
                       [&](const Column& column) { return column.name[0] == name; });
}

bool Statement::has_qos(bool all) const {
    const auto has = [](const sql::Source& source) {
        const auto event = event_of(source.filter);
        return !event || event_has(*event, Field::kQos);
    };
    return all ? std::ranges::all_of(query_.sources, has)
               : std::ranges::any_of(query_.sources, has);
}

bool Statement::selects_payload_as(std::string_view name) const {
    return std::any_of(columns_.begin(), columns_.end(), [&](const Column& column) {
        return column.name[0] == name && column.value.whole_payload;
    });
}

std::string Statement::value_of(std::string_view name) const {
    return tidy(std::find_if(columns_.begin(), columns_.end(), [&](const Column& column) {
                    return column.name[0] == name;
                })->value.text);
}

std::string Statement::expression(std::string_view theirs) {
    auto query = sql::parse("SELECT " + std::string(theirs) + " AS v FROM x", grammar_of(dialect_));
    if (!query || query->items.size() != 1) {
        notes_.refuse("an action has ${" + std::string(theirs) + "}, which is no expression");
        return "NULL";
    }
    query->sources = query_.sources;
    return tidy(Rewriter(dialect_, *query, notes_).rewrite(query->items[0].expr).text);
}

std::string Statement::carry(const std::string& ours) {
    notes_.changed("the output is {body, v1, …}, since templates read values and compute nothing");
    auto found = std::find(carried_.begin(), carried_.end(), ours);
    if (found == carried_.end()) {
        found = carried_.insert(found, ours);
    }
    return "v" + std::to_string(found - carried_.begin() + 1);
}

std::string Statement::add_item(const std::string& ours) {
    if (query_.loop && query_.items.empty() && !query_.star) {
        return {};
    }
    for (const Column& column : columns_) {
        if (column.name.size() == 1 && column.value.text == ours) {
            return column.name[0];
        }
    }
    std::string name = "v" + std::to_string(columns_.size() + 1);
    while (selects(name)) {
        name += '_';
    }
    columns_.push_back({{name}, {ours}, UINT32_MAX});
    difference_ += (difference_.empty() ? "the output also has " : ", and it also has ") + name;
    return name;
}

// With the fewest parentheses. What does not parse is left for the compiler to refuse.
std::string Statement::tidy(const std::string& expression) const {
    const auto query = sql::parse("SELECT VALUE " + expression + " FROM 'x'");
    return query ? sql::print(*query, query->items[0].expr) : expression;
}

std::string Statement::object_of(std::size_t level,
                                 const std::vector<const Column*>& columns) const {
    std::vector<std::string> keys;
    std::string members;
    for (const Column* column : columns) {
        const std::string& key = column->name[level];
        if (std::count(keys.begin(), keys.end(), key) != 0) {
            continue;
        }
        keys.push_back(key);
        std::vector<const Column*> below;
        std::ranges::copy_if(columns, std::back_inserter(below), [&](const Column* one) {
            return one->name[level] == key && one->name.size() > level + 1;
        });
        members.append(members.empty() ? "" : ", ").append(sql::print_string(key)).append(": ");
        members += below.empty() ? column->value.text : object_of(level + 1, below);
    }
    return "{" + members + "}";
}

std::string Statement::output_value() const {
    if (query_.value) {
        const Sql value = columns_.empty() ? Sql{"NULL"} : columns_[0].value;
        // AWS IoT sends a text as JSON, and the hub as it is.
        const bool may_be_text = value.type == StaticType::kAny || value.type == StaticType::kText;
        return may_be_text && !value.whole_payload ? "json_encode(" + value.text + ")" : value.text;
    }
    std::vector<const Column*> all;
    all.reserve(columns_.size());
    for (const Column& column : columns_) {
        all.push_back(&column);
    }
    if (star_.empty() || all.empty()) {
        return star_.empty() ? object_of(0, all) : star_;
    }
    return "map_merge(" + star_ + ", " + object_of(0, all) + ")";
}

std::vector<Statement::Piece> Statement::output_pieces() const {
    if (carries()) {
        std::string text = tidy(output_value()) + " AS body";
        for (std::size_t i = 0; i < carried_.size(); ++i) {
            text += ", " + carried_[i] + " AS v" + std::to_string(i + 1);
        }
        return {{text, 0}};
    }
    if (query_.value || !star_.empty() || hides_field_) {
        return {{"VALUE " + tidy(output_value()), 0}};
    }
    std::vector<Piece> pieces;
    if (query_.star) {
        pieces.push_back({"*", 0});
    }
    for (const Column& column : columns_) {
        std::string name;
        for (const std::string& part : column.name) {
            name.append(name.empty() ? "" : ".").append(sql::print_name(part));
        }
        std::string text = tidy(column.value.text);
        const bool named =
            column.name.size() == 1 &&
            (text == name || (dialect_ != Dialect::kEmqx && text == "payload." + name));
        pieces.push_back({text.append(named ? "" : " AS " + name), column.offset});
    }
    for (std::size_t i = 0; i + 1 < pieces.size(); ++i) {
        pieces[i].text += ",";
    }
    return pieces;
}

std::string Statement::text() const {
    std::vector<Piece> pieces = output_pieces();
    if (!pieces.empty()) {
        pieces[0].text.insert(0, loop_ ? "DO " : "SELECT ");
    }
    if (loop_) {
        pieces.insert(pieces.begin(), *loop_);
    }
    pieces.insert(pieces.end(), rest_.begin(), rest_.end());
    std::string out;
    auto comment = query_.comments.begin();
    const auto comments_before = [&](std::uint32_t offset) {
        for (; comment != query_.comments.end() && comment->offset < offset; ++comment) {
            out.append(out.empty() || out.ends_with('\n') ? "--" : " --");
            out.append(comment->text, 0, comment->text.find('\r')).append("\n");
        }
    };
    for (const Piece& piece : pieces) {
        comments_before(piece.offset);
        out.append(out.empty() || out.ends_with('\n') ? "" : " ").append(piece.text);
    }
    comments_before(UINT32_MAX);
    return out;
}

}  // namespace causeway::rules

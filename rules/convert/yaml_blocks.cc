#include "rules/convert/yaml_blocks.h"

#include <map>
#include <string>
#include <utility>

#include <yaml.h>

namespace causeway::rules {
namespace {

// Of all the copies that anchors and aliases make.
constexpr std::size_t kAliasBytesMax = std::size_t{64} << 20;

std::string yaml_text(const yaml_char_t* text) {
    return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

class YamlReader {
public:
    explicit YamlReader(std::string_view text) {
        yaml_parser_initialize(&parser_);
        yaml_parser_set_input_string(&parser_, reinterpret_cast<const yaml_char_t*>(text.data()),
                                     text.size());
    }
    ~YamlReader() {
        yaml_event_delete(&event_);
        yaml_parser_delete(&parser_);
    }
    YamlReader(const YamlReader&) = delete;
    YamlReader& operator=(const YamlReader&) = delete;

    Result<Block> read() {
        Block all;
        all.kind = Block::Kind::kList;
        while (next_before(YAML_STREAM_END_EVENT)) {
            if (event_.type == YAML_DOCUMENT_START_EVENT && next_before(YAML_DOCUMENT_END_EVENT)) {
                all.children.push_back(node(0));
            }
        }
        if (!fault_.empty()) {
            return fail(fault_);
        }
        return all.children.size() == 1 ? std::move(all.children[0]) : std::move(all);
    }

private:
    void stop(const yaml_mark_t& place, std::string_view why) {
        if (fault_.empty()) {
            fault_ = "line " + std::to_string(place.line + 1) + " of the YAML: " + std::string(why);
        }
    }
    // Effect: `event_` is the next one. False: it is `end`, or there was a fault.
    bool next_before(yaml_event_type_t end) {
        yaml_event_delete(&event_);
        if (fault_.empty() && yaml_parser_parse(&parser_, &event_) == 0) {
            stop(parser_.problem_mark, parser_.problem == nullptr ? "no memory" : parser_.problem);
        }
        return fault_.empty() && event_.type != end;
    }

    // Whether a copy of the block may stand at this depth.
    bool fits(const Block& block, std::size_t depth) {
        copied_bytes_ += sizeof(Block) + block.key.size() + block.text.size();
        if (copied_bytes_ > kAliasBytesMax || depth > kBlockDepthMax) {
            stop(event_.start_mark, "its aliases make it too large");
        }
        for (const Block& child : block.children) {
            fits(child, depth + 1);
        }
        return fault_.empty();
    }

    // The one that begins with `event_`.
    Block node(std::size_t depth) {
        Block made;
        std::string anchor;
        std::string tag;
        if (depth > kBlockDepthMax) {
            stop(event_.start_mark, "expected less nesting");
        } else if (++nodes_ > 2 * kBlocksMax) {  // a key is a node, too
            stop(event_.start_mark, "expected at most 200,000 values, so convert it in parts");
        } else if (event_.type == YAML_ALIAS_EVENT) {
            const auto found = anchors_.find(yaml_text(event_.data.alias.anchor));
            if (found == anchors_.end()) {
                stop(event_.start_mark, "this alias has no anchor before it");
            } else if (fits(found->second, depth)) {
                made = found->second;
            }
        } else if (event_.type == YAML_SCALAR_EVENT) {
            anchor = yaml_text(event_.data.scalar.anchor);
            tag = yaml_text(event_.data.scalar.tag);
            made.text = scalar();
        } else if (event_.type == YAML_SEQUENCE_START_EVENT) {
            anchor = yaml_text(event_.data.sequence_start.anchor);
            tag = yaml_text(event_.data.sequence_start.tag);
            made.kind = Block::Kind::kList;
            while (next_before(YAML_SEQUENCE_END_EVENT)) {
                made.children.push_back(node(depth + 1));
            }
        } else {
            anchor = yaml_text(event_.data.mapping_start.anchor);
            tag = yaml_text(event_.data.mapping_start.tag);
            made = mapping(depth);
        }
        if (tag.size() > 1 && tag[0] == '!') {
            Block call;
            call.kind = Block::Kind::kObject;
            made.key = (tag == "!Ref" ? "" : "Fn::") + tag.substr(1);
            call.children.push_back(std::move(made));
            made = std::move(call);
        }
        if (!anchor.empty() && fits(made, 0)) {
            anchors_[anchor] = made;
        }
        return made;
    }

    [[nodiscard]] std::string scalar() const {
        const std::string text(reinterpret_cast<const char*>(event_.data.scalar.value),
                               event_.data.scalar.length);
        const bool plain = event_.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
        return plain && (text == "~" || text == "null") ? "" : text;
    }

    // The key `<<` brings the members of other mappings, unless this one or an earlier has them.
    Block mapping(std::size_t depth) {
        Block made;
        made.kind = Block::Kind::kObject;
        std::vector<Block> others;
        while (next_before(YAML_MAPPING_END_EVENT)) {
            std::string key = node(depth + 1).text;
            Block value = next_before(YAML_MAPPING_END_EVENT) ? node(depth + 1) : Block{};
            if (key != "<<") {
                value.key = std::move(key);
                made.children.push_back(std::move(value));
            } else if (value.kind == Block::Kind::kList) {
                others = std::move(value.children);
            } else {
                others.push_back(std::move(value));
            }
        }
        for (Block& other : others) {
            for (Block& member : other.children) {
                if (made.named(member.key).key.empty()) {
                    made.children.push_back(std::move(member));
                }
            }
        }
        return made;
    }

    yaml_parser_t parser_{};
    yaml_event_t event_{};
    std::map<std::string, Block> anchors_;
    std::size_t copied_bytes_ = 0;
    std::size_t nodes_ = 0;
    std::string fault_;
};

}  // namespace

Result<Block> read_yaml(std::string_view text) { return YamlReader(text).read(); }

}  // namespace causeway::rules

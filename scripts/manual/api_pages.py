"""The pages of the HTTP API, from the OpenAPI file. gateway/http/openapi.h explains the form of its descriptions."""
import dataclasses
import os
import re
from collections.abc import Iterator
from typing import Any

from manual.markup import DOCS, Incomplete, anchor_of, code_list, table, title_of

Schema = dict[str, Any]
LISTS = ("Request", "Answer", "Statuses")
RIGHTS = {
    "none": "no token",
    "known": "a valid token",
    "read": "the role read-only, operator or admin",
    "operate": "an operator or admin{area}",
    "admin": "an admin{area}",
    "queue": "an operator or admin{area}, or an app with [a right on the queue](queue-api.md#rights)",
    "stream": "an operator or admin{area}, or an app with [a right to it](stream-api.md#rights)",
    "publish": "an operator or admin{area}, or an app whose token has the topic in `topics`",
    "device": "an operator or admin{area}, or an app whose token names the device",
}
# Parameters of the query that mean the same in every request.
USUAL = {"?limit": "The most items to return. If the list is cut, the answer has `\"more\": true`.",
         "?revision": "The [revision](api.md#revisions) that you expect."}
TYPES = {"string": "text", "integer": "whole number", "boolean": "true or false", "number": "number",
         "object": "object"}


@dataclasses.dataclass
class Route:
    request: str
    operation: Schema
    page: str  # below docs/
    prose: list[str]
    lists: dict[str, list[tuple[str, str]]]  # by their names in LISTS

    @property
    def link(self) -> str:
        return f"{os.path.basename(self.page)}#{anchor_of(self.operation['summary'])}"

    def schema_of(self, part: Schema) -> tuple[str, Schema]:
        """The first media type of the request's body or of the answer, with its schema."""
        kind, content = next(iter(part["content"].items()))
        return kind, content["schema"]

    @property
    def answer(self) -> tuple[str, Schema]:
        return self.schema_of(self.operation["responses"]["2XX"])


def linked(text: str) -> str:
    """The path of a page becomes a link with the page's title."""
    def link(path: re.Match[str]) -> str:
        page = DOCS / path[1]
        if not page.is_file():
            raise Incomplete(f"the description of a route names {path[0]}, and there is no such page")
        return f"[{title_of(page)}]({os.path.relpath(page, DOCS / 'reference')})"
    return re.sub(r"docs/([\w/-]+\.md)", link, text)


def read_route(request: str, operation: Schema) -> Route:
    text, _, page = operation["description"].rpartition("See docs/")
    if not text:
        raise Incomplete(f"{request} has no description: add '# {request}' to the text that its module gives to "
                         "routes.describe")
    route = Route(request, operation, page.removesuffix("."), [], {name: [] for name in LISTS})
    for block in text.strip().split("\n\n"):
        name, _, items = block.partition(":\n- ")
        if name in LISTS:
            for item in items.split("\n- "):
                keys, _, meaning = " ".join(item.split()).partition(": ")
                route.lists[name].append((keys, linked(meaning)))
        else:
            route.prose.append(block if block.startswith("    ") else linked(block))
    return route


def values_of(schema: Schema) -> str:
    kind = schema.get("type")
    kind = kind[0] if isinstance(kind, list) else kind
    if "enum" in schema:
        return code_list(schema["enum"])
    if "maximum" in schema:
        return f"{schema['minimum']} to {schema['maximum']}"
    return "list" if kind == "array" else TYPES.get(kind or "", "object" if "$ref" in schema else "")


def inputs_of(route: Route) -> dict[str, tuple[Schema, bool]]:
    """The parameters of the query and the keys of the body, each with its schema and whether it is required."""
    found = {f"?{one['name']}": (one["schema"], one["required"])
             for one in route.operation["parameters"] if one["in"] == "query"}
    if "?max" in found:
        found.pop("?limit", None)  # It is another name for it.
    if "requestBody" in route.operation:
        body = route.schema_of(route.operation["requestBody"])[1]
        found |= {key: (schema, key in body.get("required", [])) for key, schema in body.get("properties", {}).items()}
    return found


def request_table(route: Route, shapes: Schema) -> Iterator[str]:
    inputs = inputs_of(route)
    body = route.schema_of(route.operation["requestBody"])[1] if "requestBody" in route.operation else {}
    # Of a named shape, such as a ban, a description may explain some keys or none.
    shape = shapes[body["$ref"].rpartition("/")[2]] if "$ref" in body else {}
    optional = {key: (schema, key in shape.get("required", [])) for key, schema in shape.get("properties", {}).items()}
    described = route.lists["Request"]
    named = {key for keys, _ in described for key in re.findall("`([^`]+)`", keys)}
    if missing := sorted(inputs.keys() - named - USUAL.keys()):
        raise Incomplete(f"{route.request}: explain {code_list(missing)} under 'Request:' in its description")
    if unknown := sorted(key for key in named if re.split(r"[.\[]", key)[0] not in inputs | optional):
        raise Incomplete(f"{route.request}: its description explains {code_list(unknown)}, which it does not take")
    rows = []
    for keys, meaning in [*described, *((f"`{key}`", USUAL[key]) for key in inputs if key not in named)]:
        known = [(key, *(inputs | optional).get(key, ({}, False))) for key in re.findall("`([^`]+)`", keys)]
        rows.append([", ".join(f"`{key}`" + " (required)" * required for key, _, required in known),
                     "; ".join(dict.fromkeys(filter(None, (values_of(schema) for _, schema, _ in known)))), meaning])
    if rows:
        yield table(["request", "values", "meaning"], rows)


def answer_parts(route: Route, routes: list[Route], shapes: Schema) -> Iterator[str]:
    kind, schema = route.answer
    if kind != "application/json":
        yield f"The answer has the type `{kind}`."
    if route.lists["Answer"]:
        yield table(["answer", "meaning"], [list(row) for row in route.lists["Answer"]])
    elif "$ref" in schema:
        shown = [one for one in routes if one.answer[1] == schema and one.request.startswith("GET")]
        if shown and shown[0] is not route and shown[0].lists["Answer"]:
            yield f"The answer is as for [`{shown[0].request}`]({shown[0].link})."
            return
    schema = shapes[schema["$ref"].rpartition("/")[2]] if "$ref" in schema else schema
    said = " ".join([*route.prose, *map(" ".join, route.lists["Answer"])])
    # A key with a description of its own is a setting, and the page has a table of those.
    if rest := [key for key, one in schema.get("properties", {}).items()
                if f"`{key}`" not in said and key != "more" and "description" not in one]:
        yield f"The answer {'also has' if route.lists['Answer'] else 'includes'} {code_list(rest)}."


def section_of(route: Route, routes: list[Route], shapes: Schema) -> Iterator[str]:
    operation = route.operation
    area = (f" with the area `{operation['x-area']}`" if "x-area" in operation
            else " without areas" * (operation["x-right"] == "admin"))
    yield f"## {operation['summary']}"
    yield f"`{route.request}` needs {RIGHTS[operation['x-right']].format(area=area)}."
    yield from route.prose
    yield from request_table(route, shapes)
    yield from answer_parts(route, routes, shapes)
    if route.lists["Statuses"]:
        yield table(["status", "cause"], [list(row) for row in route.lists["Statuses"]])


def pages(file: Schema) -> dict[str, str]:
    """The generated part of each page, by its path below docs/."""
    routes = sorted((read_route(f"{method.upper()} {path}", operation) for path, methods in file["paths"].items()
                     for method, operation in methods.items() if method != "servers"),
                    key=lambda route: ("servers" in file["paths"][route.request.split()[1]],
                                       route.operation["x-order"]))
    made, index = {}, []
    for page in sorted({route.page for route in routes}):
        own = [route for route in routes if route.page == page]
        overview = [[f"`{route.request}`", f"[{route.operation['summary']}](#{route.link.partition('#')[2]})"]
                    for route in own]
        sections = (part for route in own for part in section_of(route, routes, file["components"]["schemas"]))
        made[page] = "\n\n".join(["## Requests", table(["request", "what it does"], overview), *sections])
        paths = dict.fromkeys(re.sub(r"(/v1/[^/]+)/.*", r"\1", route.request.split()[1]) for route in own)
        index.append([linked(f"docs/{page}"), code_list(paths)])
    return made | {"reference/api.md": table(["page", "paths"], index)}

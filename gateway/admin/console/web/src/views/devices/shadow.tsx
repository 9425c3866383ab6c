// A device's shadows (docs/devices/shadows.md). Values stay the text that the hub sent, because JavaScript rounds large numbers.
import { useLayoutEffect, useState } from "preact/hooks";
import { type Answer, type Page, useWatch } from "../../hub/hooks";
import { type Refusal, change, generation, requestText } from "../../hub/request";
import { go, here, useRoute, withQuery } from "../../route";
import { useStore } from "../../store";
import { indented } from "../../text/format";
import { type Path, type Tree, patchOf, treeOf } from "../../text/json";
import { type Question, Action, Badge, Card, Input, Loaded, Name, Table, Text, Time, jsonOf } from "../../ui";

interface Seen extends Page {
  version: number;
  /** The whole answer. */
  tree?: Tree;
}

const at = (tree: Tree | undefined, path: Path) =>
  path.reduce((inner, key) => (inner instanceof Map ? inner.get(String(key)) : undefined), tree);

const pathsIn = (tree: Tree | undefined, path: Path = []): Path[] =>
  tree instanceof Map && tree.size
    ? [...tree].flatMap(([key, inner]) => pathsIn(inner, [...path, key]))
    : path.length
      ? [path]
      : [];

/** A GET of a shadow goes through the log, so it is only repeated when the list has another `version`. */
function useShadow(path: string | false, version?: number): Answer<Seen> {
  const [answer, setAnswer] = useState<Answer<Seen> & { path?: string }>({});
  const [tries, retry] = useState(0);
  useLayoutEffect(() => {
    if (!path) return;
    let wanted = true;
    const tell = (news: Answer<Seen>) => wanted && setAnswer({ path, ...news });
    requestText("GET", path).then(
      (text) => tell({ data: { version: JSON.parse(text).version, tree: treeOf(text) } }),
      (error: Refusal) => {
        const { version } = error.body; // which a deleted shadow keeps
        tell(version === undefined ? { error } : { data: { version } });
        if (version === undefined) setTimeout(() => wanted && retry(tries + 1), 2000);
      },
    );
    return () => {
      wanted = false;
    };
  }, [path, version, tries, useStore(generation)]);
  return answer.path === path ? answer : {};
}

function changeDesired(path: string, { version, tree }: Seen): Question {
  const before = indented(patchOf(undefined, at(tree, ["state", "desired"]) ?? "{}") ?? "") ?? "";
  return {
    title: "Change desired",
    submit: "Save",
    fields: [
      {
        name: "desired",
        label: "Desired",
        type: "lines",
        value: before,
        hint: "A JSON object. Only what you change or remove is sent.",
        required: true,
      },
      { name: "only", label: `Only if the shadow still has version ${version}`, type: "checkbox", value: "true" },
    ],
    async run({ desired = "", only }) {
      jsonOf("Desired", desired);
      const patch = patchOf(treeOf(before), treeOf(desired));
      if (!patch) return "Nothing was changed.";
      await change("PATCH", path, `{"state":{"desired":${patch}},"version":${only ? version : null}}`).catch(
        (problem: Refusal) => {
          if (problem.status !== 409 || problem.body.version === undefined) throw problem;
          throw new Error(
            `Nothing was saved, because the device or somebody else has changed the shadow to version ${problem.body.version}. Cancel to see it, or clear the box to save your changes anyway.`,
          );
        },
      );
      return "Saved.";
    },
  };
}

function Values({ tree }: Seen) {
  const paths = ["desired", "reported"].flatMap((part) => pathsIn(at(tree, ["state", part])));
  const cell = (part: string) => (path: Path) => {
    const value = at(tree, ["state", part, ...path]);
    return (
      value && (
        <>
          <code>
            <Text of={patchOf(undefined, value) ?? ""} />
          </code>
          <small>
            <Time ms={1000 * Number(at(tree, ["metadata", part, ...path, "timestamp"]))} />
          </small>
        </>
      )
    );
  };
  return (
    <Table
      rows={[...new Map(paths.map((path) => [path.join("\0"), path]))].sort().map(([, path]) => path)}
      empty="Nothing is desired or reported yet."
      columns={[
        [
          "Key",
          (path) => (
            <>
              <Name of={path.join(".")} /> {at(tree, ["state", "delta", ...path]) && <Badge tone="warn">differs</Badge>}
            </>
          ),
          "wide",
        ],
        ["Desired", cell("desired")],
        ["Reported", cell("reported")],
      ]}
    />
  );
}

/** `device` is its path in the API. */
export function Shadow({ device }: { device: string }) {
  const { shadow: name = "" } = useRoute().query;
  const list = useWatch<{ shadows: { name: string; version: number }[] }>(`${device}/shadows`);
  const shadows = list.data?.shadows ?? [];
  const names = [...new Set(["", ...shadows.map((one) => one.name), name])];
  const path = withQuery(`${device}/shadow`, { name });
  const { data, error } = useShadow(!!list.data && path, shadows.find((one) => one.name === name)?.version);
  return (
    <Card
      title="Shadow"
      actions={
        data && (
          <>
            {data.tree && <Badge>version {data.version}</Badge>}
            <Action label="Change desired" ask={() => changeDesired(path, data)} />
          </>
        )
      }
    >
      {names.length > 1 && (
        <form class="inline">
          <Input
            name=""
            label="Which shadow"
            options={names.map((one) => [one, one || "The one without a name"])}
            value={name}
            onInput={(shadow) => go(here({ shadow }))}
          />
        </form>
      )}
      <Loaded from={{ data, error: list.error ?? error }}>{(seen) => <Values {...seen} />}</Loaded>
    </Card>
  );
}

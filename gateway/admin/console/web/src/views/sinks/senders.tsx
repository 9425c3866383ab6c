// The rules that send to a sink.
import { isObject } from "../../text/json";
import { Name } from "../../ui";
import { ruleLink } from "../queues/model";
import { entriesOf } from "../rules/entries";
import type { RuleFile } from "../rules/model";

export function sendersOf(files: RuleFile[], sink: string): string[] {
  const sends = (action: unknown) =>
    isObject(action) && Object.values(action).some((keys) => isObject(keys) && keys.sink === sink);
  return entriesOf(files, "id")
    .filter(({ value }) => [value.actions, value.error_actions].flat().some(sends))
    .map(({ name }) => name);
}

export const ruleLinks = (ids: string[]) =>
  ids.length > 0 && ids.map((id, at) => [at > 0 && ", ", <Name of={id} to={ruleLink(id)} />]);

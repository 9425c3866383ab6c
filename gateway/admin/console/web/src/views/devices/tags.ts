// The one syntax of tags in forms, searches and lists: site=north, line=2.
import type { Field } from "../../ui";

/** A job may have several values for a tag. */
export type Tags = Record<string, string | string[]>;

export const TAGS: Field = {
  name: "tags",
  label: "Tags",
  type: "lines",
  example: "site=Lyon, line=2",
  hint: "Separate them by commas or lines. Put a value with a comma in double quotes.",
};

/** Commas and lines separate, except within double quotes. "site: Lyon" is taken as "site=Lyon". */
export const conditionsIn = (text = "") =>
  (text.match(/(?:"(?:\\.|[^"\\])*"|[^,\n])+/g) ?? [])
    .map((one) => one.trim().replace(/^([\w.:-]+):\s+/, "$1="))
    .filter(Boolean);

function tagIn(text: string): [name: string, value: string] {
  const [, name, value = ""] = /^([\w.:-]+)\s*=\s*(.*)$/.exec(text) ?? [];
  if (!name) throw new Error(`"${text}" is no tag. Write a name, = and a value, as in site=Lyon.`);
  try {
    return [name, value.startsWith('"') ? JSON.parse(value) : value];
  } catch (cause) {
    throw new Error(`The value of ${name} must end with its closing quote.`, { cause });
  }
}

/** The values that are given for each name. */
export function tagValuesIn(text?: string): Tags {
  const tags = new Map<string, string[]>();
  for (const [name, value] of conditionsIn(text).map(tagIn)) tags.set(name, [...new Set(tags.get(name)).add(value)]);
  return Object.fromEntries([...tags].map(([name, values]) => [name, values.length > 1 ? values : values.join()]));
}

/** The tags of a device. Throws what is wrong with the text. */
export function tagsIn(text?: string): Tags {
  const tags = tagValuesIn(text);
  const twice = Object.keys(tags).find((name) => Array.isArray(tags[name]));
  if (twice) throw new Error(`The tag ${twice} is given twice, but a device has only one value for it.`);
  return tags;
}

export const tagsOf = ({ tags }: { tags?: Tags }) =>
  Object.entries(tags ?? {})
    .flatMap(([name, values]) =>
      [values].flat().map((value) => `${name}=${/[,"\n\r]|^\s|\s$/.test(value) ? JSON.stringify(value) : value}`),
    )
    .join(", ");

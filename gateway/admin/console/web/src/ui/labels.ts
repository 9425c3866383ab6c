// The hub's errors name the keys of the API, and people know the labels of the fields.

/** A key is quoted, or has a _ or a dot, or opens the sentence. Otherwise it may be a plain word. */
const KEY =
  /'([\w.]+)'|\b([a-z]\w*(?:\[\d+\])?(?:[_.]\w+(?:\[\d+\])?)+)|^([a-z]+(?:\[\d+\])?)(?=:| (?:must|is|may|lies|or|and|takes)\b)/g;

/** Replaces the keys in `message` by the labels of the fields below `root` that have them as `data-key`. */
export function withLabels(message: string, root: ParentNode | null): string {
  const labels = new Map(
    [...(root?.querySelectorAll<HTMLElement>("label[data-key]") ?? [])].map((one) => [
      one.dataset.key,
      one.textContent,
    ]),
  );
  return message.replace(KEY, (whole, quoted?: string, compound?: string, first?: string) => {
    const [, key, index] = /^(.*?)(?:\[(\d+)\])?$/.exec(quoted ?? compound ?? first ?? "") ?? [];
    const label = labels.get(key);
    if (!label) return whole;
    return index ? `Item ${Number(index) + 1} of “${label}”` : `“${label}”`;
  });
}

// Buttons that act at once.
import { useRef, useState } from "preact/hooks";

/** `labelled`: the label is also shown. */
export function Switch(props: { label: string; labelled?: boolean; on: boolean; busy?: boolean; flip(): void }) {
  const { label, labelled, on, busy, flip } = props;
  return (
    <button
      type="button"
      class="switch"
      role="switch"
      aria-label={label}
      aria-checked={on}
      aria-disabled={busy}
      onClick={flip}
    >
      <span />
      {labelled && label}
    </button>
  );
}

/** Stands behind the element that shows the text. Without https there is no clipboard API, and that is selected. */
export function Copy({ text }: { text: string }) {
  const box = useRef<HTMLDivElement>(null);
  const [said, say] = useState("");
  async function copy() {
    try {
      await navigator.clipboard.writeText(text);
      say("Copied.");
    } catch {
      const shown = box.current?.previousElementSibling;
      if (shown) getSelection()?.selectAllChildren(shown);
      say(document.execCommand("copy") ? "Copied." : "It is selected. Copy it yourself.");
    }
  }
  return (
    <div class="actions" ref={box}>
      <button type="button" onClick={copy}>
        Copy
      </button>
      <small role="status">{said}</small>
    </div>
  );
}

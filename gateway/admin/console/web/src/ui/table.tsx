import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { number } from "../text/format";
import { shown } from "./text";

/** On a narrow screen each row becomes a block, in which a "wide" cell has a line of its own. */
export type Column<T> = [title: string, cell: (row: T) => ComponentChildren, kind?: "number" | "wide" | "buttons"];

interface Props<T> {
  rows: T[];
  columns: (Column<T> | false)[];
  /** Says why there is nothing, and what to do. */
  empty: string;
  /** Needed where rows have links or buttons, so that the focus stays with its row when others come and go. */
  id?: (row: T) => string | number;
  /** How many rows are shown at first, and added by each click. */
  atOnce?: number;
}

export function Table<T>({ rows, columns, empty, id, atOnce = 200 }: Props<T>) {
  const [limit, setLimit] = useState(atOnce);
  const present = columns.filter((column) => column !== false);
  if (!rows.length) return <p class="empty">{empty}</p>;
  return (
    <div class="table">
      <table>
        <thead>
          <tr>
            {present.map(([title, , kind]) => (
              <th class={kind}>
                <span>{title}</span>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, limit).map((row, at) => (
            <tr key={id?.(row) ?? at}>
              {present.map(([title, cell, kind]) => (
                <td class={kind} data-title={title}>
                  {shown(cell(row))}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > limit && (
        <button onClick={() => setLimit(limit + atOnce)}>Show more of {number(rows.length)}</button>
      )}
    </div>
  );
}

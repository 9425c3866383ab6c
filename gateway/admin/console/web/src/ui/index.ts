// What views are built from.
export * from "./controls";
export * from "./dialog";
export * from "./document";
export * from "./edits";
export * from "./form";
export * from "./layout";
export * from "./payload";
export * from "./table";
export * from "./text";

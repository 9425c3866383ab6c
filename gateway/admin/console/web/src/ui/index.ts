// What views are built from.
export * from "./dialog";
export * from "./form";
export * from "./layout";
export * from "./payload";
export * from "./table";
export * from "./text";

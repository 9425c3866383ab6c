import typescript from "typescript-eslint";

export default [
  ...typescript.configs.strict,
  {
    rules: {
      eqeqeq: ["error", "always", { null: "ignore" }],
      "max-lines": ["error", 300],
      "no-restricted-syntax": [
        "error",
        {
          selector: "[name=/^(dangerouslySetInnerHTML|innerHTML|outerHTML|insertAdjacentHTML)$/]",
          message: "Ids, topics and payloads come from strangers. Show them with <Text>.",
        },
      ],
    },
  },
];

// The views that are not part of the page. They are one bundle, which is fetched when the first of them is opened.
export { Certificates } from "../views/certificates/certificates";
export { Connect } from "../views/connect/connect";
export { Devices } from "../views/devices/devices";
export { Files } from "../views/devices/files";
export { Jobs } from "../views/devices/jobs";
export { Rules } from "../views/rules/rules";
export { Sinks } from "../views/sinks/sinks";
export { Streams } from "../views/streams/streams";
export { Usage } from "../views/usage";

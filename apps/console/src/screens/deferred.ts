// The screens that are fetched when one of them is first opened, so that the daily ones load sooner.
export { Bindings, Exchanges, Queues } from "./amqp_routes";
export { Policies, Vhosts } from "./amqp_vhosts";
export { Books } from "./books";
export { Group } from "./group";
export { Letters } from "./letters";
export { Message } from "./message";
export { Messages } from "./messages";
export { Node, Nodes } from "./nodes";
export { Publish } from "./publish";
export { Queue } from "./queue";
export { Search } from "./search";
export { Topic } from "./topic";
export { Transactions } from "./transactions";
export { Trash } from "./trash";
export { UserDetails, Users } from "./users";

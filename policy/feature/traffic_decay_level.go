package feature

// Tail is the level from which drills wait for traffic to leave and report how it did, and servers have tokens to ask
// whether they are drained.
const Tail = 12

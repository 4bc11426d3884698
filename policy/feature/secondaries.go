package feature

// Secondaries is the level from which transfers keep every steered name and fit the limits of BIND, and a zone that
// starts arriving signed cannot lower its serial.
const Secondaries = 12

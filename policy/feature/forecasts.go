package feature

// Forecasts is the level for committed weights of clients, the safety rule maxLoad, and predicted loads in drills.
const Forecasts = 12

"""Forecasts edits, and makes the edits that Try and Let it win ask for."""

"""The list of workloads, the page of each, and the forms that scale and add them."""

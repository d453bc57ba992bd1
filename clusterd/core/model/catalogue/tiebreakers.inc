// The reasons for pairs whose third vote is a fence device or a gateway.

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: saga; Type: SCHEMA; Schema: -; Owner: -
--

CREATE SCHEMA saga;


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: categories; Type: TABLE; Schema: saga; Owner: -
--

CREATE TABLE saga.categories (
    category text NOT NULL COLLATE pg_catalog."C",
    removed bigint DEFAULT 0 NOT NULL,
    forgotten bigint DEFAULT 0 NOT NULL
);


--
-- Name: ds_outbox; Type: TABLE; Schema: saga; Owner: -
--

CREATE TABLE saga.ds_outbox (
    stream text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    records text NOT NULL
);


--
-- Name: ds_outbox_id_seq; Type: SEQUENCE; Schema: saga; Owner: -
--

ALTER TABLE saga.ds_outbox ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME saga.ds_outbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: followers; Type: TABLE; Schema: saga; Owner: -
--

CREATE TABLE saga.followers (
    name text NOT NULL COLLATE pg_catalog."C",
    "position" bigint NOT NULL,
    category text COLLATE pg_catalog."C"
);


--
-- Name: records; Type: TABLE; Schema: saga; Owner: -
--

CREATE TABLE saga.records (
    "position" bigint NOT NULL,
    stream text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    category text COLLATE pg_catalog."C",
    type text NOT NULL,
    data json,
    bytes bytea,
    metadata json,
    id text COLLATE pg_catalog."C",
    recorded_at bigint NOT NULL,
    size bigint GENERATED ALWAYS AS ((COALESCE(octet_length((data)::text), octet_length(bytes)) + COALESCE(octet_length((metadata)::text), 0))) STORED
);


--
-- Name: results; Type: TABLE; Schema: saga; Owner: -
--

CREATE TABLE saga.results (
    id text NOT NULL COLLATE pg_catalog."C",
    step text NOT NULL COLLATE pg_catalog."C",
    result json NOT NULL
);


--
-- Name: runs; Type: TABLE; Schema: saga; Owner: -
--

CREATE TABLE saga.runs (
    id text NOT NULL COLLATE pg_catalog."C",
    state text NOT NULL COLLATE pg_catalog."C",
    at_ms bigint NOT NULL,
    owner text COLLATE pg_catalog."C"
);


--
-- Name: state; Type: TABLE; Schema: saga; Owner: -
--

CREATE TABLE saga.state (
    format integer NOT NULL,
    "position" bigint NOT NULL,
    recorded_at bigint NOT NULL,
    removed bigint NOT NULL,
    forgotten bigint NOT NULL,
    epoch jsonb
)
WITH (fillfactor='10');


--
-- Name: streams; Type: TABLE; Schema: saga; Owner: -
--

CREATE TABLE saga.streams (
    stream text NOT NULL COLLATE pg_catalog."C",
    first bigint NOT NULL,
    version bigint NOT NULL,
    "position" bigint NOT NULL,
    removed bigint DEFAULT 0 NOT NULL
);


--
-- Data for Name: categories; Type: TABLE DATA; Schema: saga; Owner: -
--



--
-- Data for Name: ds_outbox; Type: TABLE DATA; Schema: saga; Owner: -
--



--
-- Data for Name: followers; Type: TABLE DATA; Schema: saga; Owner: -
--



--
-- Data for Name: records; Type: TABLE DATA; Schema: saga; Owner: -
--

INSERT INTO saga.records VALUES (1, 'saga-outline/rental/1', 1, 'saga-outline', 'outlined', '{"steps":["step reserve, can be undone","step charge, can be undone"]}', NULL, NULL, 'outline', 1798682359913, DEFAULT);
INSERT INTO saga.records VALUES (2, 'saga-outline/review/1', 1, 'saga-outline', 'outlined', '{"steps":["step reserve, can be undone","signal verdict","step publish, can be undone"]}', NULL, NULL, 'outline', 1798682360232, DEFAULT);
INSERT INTO saga.records VALUES (3, 'saga-outline/renewal/1', 1, 'saga-outline', 'outlined', '{"steps":["step reserve, can be undone","sleep term","step remind, can be undone"]}', NULL, NULL, 'outline', 1798682360421, DEFAULT);
INSERT INTO saga.records VALUES (4, 'saga-program/3.406285614', 1, 'saga-program', 'joined', '{"sagas":["saga ''rental'' version 1","saga ''review'' version 1","saga ''renewal'' version 1"],"admits":true}', NULL, NULL, NULL, 1798682360650, DEFAULT);
INSERT INTO saga.records VALUES (5, 'saga:completed', 1, NULL, 'started', '{"saga":"rental","version":1,"input":"completed","atMs":1781481602576,"by":"3.406285614","key":"3.406285614#1"}', NULL, NULL, NULL, 1798682361478, DEFAULT);
INSERT INTO saga.records VALUES (6, 'saga-program/3.406285614', 2, 'saga-program', 'alive', '{}', NULL, NULL, NULL, 1798682361532, DEFAULT);
INSERT INTO saga.records VALUES (7, 'saga:completed', 2, NULL, 'ended', '{"step":"reserve","result":"reserve for completed"}', NULL, NULL, NULL, 1798682361823, DEFAULT);
INSERT INTO saga.records VALUES (8, 'saga:declined', 1, NULL, 'started', '{"saga":"rental","version":1,"input":"declined","atMs":1781481603066,"by":"3.406285614","key":"3.406285614#2"}', NULL, NULL, NULL, 1798682362077, DEFAULT);
INSERT INTO saga.records VALUES (9, 'saga:completed', 3, NULL, 'ended', '{"step":"charge","result":"charge for completed"}', NULL, NULL, NULL, 1798682362077, DEFAULT);
INSERT INTO saga.records VALUES (10, 'saga:completed', 4, NULL, 'finished', '{"ending":"completed","atMs":1781481603388}', NULL, NULL, NULL, 1798682362077, DEFAULT);
INSERT INTO saga.records VALUES (11, 'saga:declined', 2, NULL, 'ended', '{"step":"reserve","result":"reserve for declined"}', NULL, NULL, NULL, 1798682362208, DEFAULT);
INSERT INTO saga.records VALUES (12, 'saga:interrupted', 1, NULL, 'started', '{"saga":"rental","version":1,"input":"interrupted","atMs":1781481603666,"by":"3.406285614","key":"3.406285614#3"}', NULL, NULL, NULL, 1798682362425, DEFAULT);
INSERT INTO saga.records VALUES (13, 'saga:declined', 3, NULL, 'failed', '{"step":"charge","error":{"name":"Refusal","message":"card declined","stack":"Refusal: card declined"},"verdict":"compensate","refused":true}', NULL, NULL, NULL, 1798682362425, DEFAULT);
INSERT INTO saga.records VALUES (14, 'saga-program/3.406285614', 3, 'saga-program', 'alive', '{}', NULL, NULL, NULL, 1798682362560, DEFAULT);
INSERT INTO saga.records VALUES (15, 'saga:interrupted', 2, NULL, 'ended', '{"step":"reserve","result":"reserve for interrupted"}', NULL, NULL, NULL, 1798682362733, DEFAULT);
INSERT INTO saga.records VALUES (16, 'saga:declined', 4, NULL, 'compensated', '{"step":"reserve"}', NULL, NULL, NULL, 1798682362733, DEFAULT);
INSERT INTO saga.records VALUES (17, 'saga:declined', 5, NULL, 'finished', '{"ending":"compensated","atMs":1781481603989}', NULL, NULL, NULL, 1798682362733, DEFAULT);
INSERT INTO saga.records VALUES (18, 'saga:waiting', 1, NULL, 'started', '{"saga":"review","version":1,"input":"waiting","atMs":1781481604011,"by":"3.406285614","key":"3.406285614#4"}', NULL, NULL, NULL, 1798682362936, DEFAULT);
INSERT INTO saga.records VALUES (19, 'saga:waiting', 2, NULL, 'ended', '{"step":"reserve","result":"reserve for waiting"}', NULL, NULL, NULL, 1798682363124, DEFAULT);
INSERT INTO saga.records VALUES (20, 'saga:sleeping', 1, NULL, 'started', '{"saga":"renewal","version":1,"input":"sleeping","atMs":1781481604440,"by":"3.406285614","key":"3.406285614#5"}', NULL, NULL, NULL, 1798682363348, DEFAULT);
INSERT INTO saga.records VALUES (21, 'saga-program/3.406285614', 4, 'saga-program', 'alive', '{}', NULL, NULL, NULL, 1798682363389, DEFAULT);
INSERT INTO saga.records VALUES (22, 'saga:sleeping', 2, NULL, 'ended', '{"step":"reserve","result":"reserve for sleeping"}', NULL, NULL, NULL, 1798682363782, DEFAULT);
INSERT INTO saga.records VALUES (23, 'saga:sleeping', 3, NULL, 'waiting', '{"step":"term","untilMs":1784073604850}', NULL, NULL, NULL, 1798682363782, DEFAULT);
INSERT INTO saga.records VALUES (24, 'saga-program/3.406285614', 5, 'saga-program', 'left', '{"isCutOff":true}', NULL, NULL, NULL, 1798682364162, DEFAULT);


--
-- Data for Name: results; Type: TABLE DATA; Schema: saga; Owner: -
--



--
-- Data for Name: runs; Type: TABLE DATA; Schema: saga; Owner: -
--

INSERT INTO saga.runs VALUES ('completed', 'ended', 1781481603388, '3.406285614');
INSERT INTO saga.runs VALUES ('interrupted', 'ready', 1781481603666, '3.406285614');
INSERT INTO saga.runs VALUES ('declined', 'ended', 1781481603989, '3.406285614');
INSERT INTO saga.runs VALUES ('waiting', 'waiting', 0, '3.406285614');
INSERT INTO saga.runs VALUES ('sleeping', 'asleep', 1784073604850, '3.406285614');


--
-- Data for Name: state; Type: TABLE DATA; Schema: saga; Owner: -
--

INSERT INTO saga.state VALUES (3, 24, 1798682364162, 0, 0, '{"run": "1798682358404711/16386", "gaps": [], "lineage": "1798682346.076894/1/16386"}');


--
-- Data for Name: streams; Type: TABLE DATA; Schema: saga; Owner: -
--

INSERT INTO saga.streams VALUES ('saga-outline/rental/1', 1, 1, 1, 0);
INSERT INTO saga.streams VALUES ('saga-outline/review/1', 2, 1, 2, 0);
INSERT INTO saga.streams VALUES ('saga-outline/renewal/1', 3, 1, 3, 0);
INSERT INTO saga.streams VALUES ('saga:completed', 5, 4, 10, 0);
INSERT INTO saga.streams VALUES ('saga:interrupted', 12, 2, 15, 0);
INSERT INTO saga.streams VALUES ('saga:declined', 8, 5, 17, 0);
INSERT INTO saga.streams VALUES ('saga:waiting', 18, 2, 19, 0);
INSERT INTO saga.streams VALUES ('saga:sleeping', 20, 3, 23, 0);
INSERT INTO saga.streams VALUES ('saga-program/3.406285614', 4, 5, 24, 0);


--
-- Name: ds_outbox_id_seq; Type: SEQUENCE SET; Schema: saga; Owner: -
--

SELECT pg_catalog.setval('saga.ds_outbox_id_seq', 1, false);


--
-- Name: categories categories_pkey; Type: CONSTRAINT; Schema: saga; Owner: -
--

ALTER TABLE ONLY saga.categories
    ADD CONSTRAINT categories_pkey PRIMARY KEY (category);


--
-- Name: ds_outbox ds_outbox_pkey; Type: CONSTRAINT; Schema: saga; Owner: -
--

ALTER TABLE ONLY saga.ds_outbox
    ADD CONSTRAINT ds_outbox_pkey PRIMARY KEY (stream, id);


--
-- Name: followers followers_pkey; Type: CONSTRAINT; Schema: saga; Owner: -
--

ALTER TABLE ONLY saga.followers
    ADD CONSTRAINT followers_pkey PRIMARY KEY (name);


--
-- Name: records records_pkey; Type: CONSTRAINT; Schema: saga; Owner: -
--

ALTER TABLE ONLY saga.records
    ADD CONSTRAINT records_pkey PRIMARY KEY ("position");


--
-- Name: results results_pkey; Type: CONSTRAINT; Schema: saga; Owner: -
--

ALTER TABLE ONLY saga.results
    ADD CONSTRAINT results_pkey PRIMARY KEY (id, step);


--
-- Name: runs runs_pkey; Type: CONSTRAINT; Schema: saga; Owner: -
--

ALTER TABLE ONLY saga.runs
    ADD CONSTRAINT runs_pkey PRIMARY KEY (id);


--
-- Name: state state_pkey; Type: CONSTRAINT; Schema: saga; Owner: -
--

ALTER TABLE ONLY saga.state
    ADD CONSTRAINT state_pkey PRIMARY KEY (format);


--
-- Name: streams streams_pkey; Type: CONSTRAINT; Schema: saga; Owner: -
--

ALTER TABLE ONLY saga.streams
    ADD CONSTRAINT streams_pkey PRIMARY KEY (stream);


--
-- Name: records_category_position_idx; Type: INDEX; Schema: saga; Owner: -
--

CREATE INDEX records_category_position_idx ON saga.records USING btree (category, "position") WHERE (category IS NOT NULL);


--
-- Name: records_recorded_at_idx; Type: INDEX; Schema: saga; Owner: -
--

CREATE INDEX records_recorded_at_idx ON saga.records USING btree (recorded_at) WHERE (type = '$deleted'::text);


--
-- Name: records_stream_id_idx; Type: INDEX; Schema: saga; Owner: -
--

CREATE UNIQUE INDEX records_stream_id_idx ON saga.records USING btree (stream, id) WHERE (id IS NOT NULL);


--
-- Name: records_stream_version_idx; Type: INDEX; Schema: saga; Owner: -
--

CREATE UNIQUE INDEX records_stream_version_idx ON saga.records USING btree (stream, version) WHERE (type <> '$deleted'::text);


--
-- Name: runs_by_owner; Type: INDEX; Schema: saga; Owner: -
--

CREATE INDEX runs_by_owner ON saga.runs USING btree (owner, state, at_ms, id);


--
-- Name: runs_in_order; Type: INDEX; Schema: saga; Owner: -
--

CREATE INDEX runs_in_order ON saga.runs USING btree (state, at_ms, id);


--
-- PostgreSQL database dump complete
--


